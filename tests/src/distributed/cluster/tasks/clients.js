// Uses a server through node-redis, as an application would. clients.sh runs it:
//
//   clients.js plain|cluster HOST PORT
'use strict';
const {deepStrictEqual: expect} = require('assert');
const redis = require('redis');

const [mode, host, port] = process.argv.slice(2);

/**
 * @param {redis.RedisClientType | redis.RedisClusterType} client
 * @param {string} key begins the names of all keys, and is new
 * @returns {Promise<void>}
 */
async function check(client, key) {
  expect(await client.set(key, 'otter', {NX: true, EX: 3600}), 'OK');
  expect(await client.set(key, 'seal', {NX: true}), null);
  expect(await client.get(key), 'otter');

  await client.hSet(`${key}hash`, {eats: 'urchins'});
  expect({...await client.hGetAll(`${key}hash`)}, {eats: 'urchins'});

  // These travel as one pipeline.
  const counter = `${key}counter`;
  const numbers = Array.from({length: 100}, (_, index) => index + 1);
  expect(await Promise.all(numbers.map(() => client.incr(counter))), numbers);

  expect(await client.multi().incr(counter).get(counter).exec(), [101, '101']);
  const script = 'return redis.call("incrby", KEYS[1], ARGV[1])';
  expect(await client.eval(script, {keys: [counter], arguments: ['9']}), 110);
}

/** @returns {Promise<void>} */
async function main() {
  const url = `redis://${host}:${port}`;
  const client = mode === 'cluster' ?
    redis.createCluster({rootNodes: [{url}]}) : redis.createClient({url});
  await client.connect();
  const end = Date.now() + 120000;
  for (let attempt = 0; ; ++attempt) {
    try {
      await check(client, `node${attempt}:`);
      return await client.disconnect();
    } catch (error) {
      // A slow machine may let calls time out, or change leaders.
      const passes = /TRYAGAIN|UNKNOWN|MOVED/.test(error.message);
      if (!passes || Date.now() > end) throw error;
    }
  }
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
