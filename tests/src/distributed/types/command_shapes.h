// CommandMaker makes random commands, most of them valid, from tables.
//
// A shape is words with blanks between them. A word may begin with ? (it is
// optional) or * (it comes up to three times). It has alternatives between |,
// each of which is arguments with commas between them. An argument in capitals
// names a pool; KEY is the command's key, and OTHER is any key of its kinds.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_TYPES_COMMAND_SHAPES_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_TYPES_COMMAND_SHAPES_H_

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/src/distributed/types/local_keys.h"
#include "util/random.h"

namespace lissom::commands {

// A key is a letter for its kind, and a digit.
struct Shape {
  std::string_view kinds;
  std::string_view words;
};

// These fill an absent key of each kind.
inline constexpr Shape kFillers[] = {
    {"s", "set KEY TEXT"},
    {"n", "set KEY NUMBER"},
    {"h", "hset KEY NAME,NUMBER *NAME,TEXT *NAME,NUMBER"},
    {"l", "rpush KEY FEW *FEW *NAME *FEW"},
    {"d", "rpush KEY NUMBER *SMALL *SMALL *FLOAT"},
    {"t", "sadd KEY NAME *NAME *NAME *SMALL"},
    {"i", "sadd KEY INTEGER *INTEGER *SMALL *SMALL"},
    {"z", "zadd KEY SMALL,NAME *FLOAT,NAME *SMALL,NAME *SMALL,NAME"},
    {"x", "zadd KEY 0,NAME *0,NAME *0,NAME *0,NAME"},
};
inline constexpr std::string_view kAllKinds = "snhldtizx";

inline constexpr Shape kShapes[] = {
    {kAllKinds, "del|unlink|exists|touch KEY *KEY"},
    {kAllKinds, "expire KEY SECONDS ?nx|xx|gt|lt ?xx|gt|lt"},
    {kAllKinds, "pexpire KEY MILLIS ?nx|xx|gt|lt ?xx|gt|lt"},
    {kAllKinds, "expireat KEY DATE ?nx|xx|gt|lt"},
    {kAllKinds, "pexpireat KEY MILLIDATE ?nx|xx|gt|lt"},
    {kAllKinds, "ttl|pttl|expiretime|pexpiretime KEY"},
    {kAllKinds, "persist|type KEY"},
    {kAllKinds, "rename|renamenx KEY KEY"},
    {kAllKinds, "object,encoding,KEY|memory,usage,KEY ?samples,SMALL"},

    {"s", "set KEY TEXT ?nx|xx ?get ?keepttl|ex,SECONDS|px,MILLIS ?nx|get"},
    {"sh", "set KEY TEXT exat,DATE|pxat,MILLIDATE ?get ?exat,DATE"},
    {"s", "setex,KEY,SECONDS|psetex,KEY,MILLIS TEXT"},
    {"s", "append|getset|setnx KEY TEXT"},
    {"s", "mset|msetnx KEY,TEXT *KEY,TEXT"},
    {"sn", "get|getdel|strlen KEY"},
    {"sl", "mget KEY *KEY"},
    {"s", "getex KEY ?persist|ex,SECONDS|px,MILLIS|exat,DATE|pxat,MILLIDATE"},
    {"s", "getrange|substr KEY INDEX INDEX"},
    {"s", "setrange KEY INDEX TEXT"},
    {"n", "incr|decr KEY"},
    {"n", "incrby|decrby KEY INTEGER"},
    {"n", "incrbyfloat KEY FLOAT"},
    {"s", "lcs KEY OTHER ?len|idx|idx ?minmatchlen,SMALL ?withmatchlen"},

    {"s", "getbit,KEY,BIT|setbit,KEY,BIT,0|setbit,KEY,BIT,1"},
    {"s", "bitcount KEY ?INDEX,INDEX|INDEX,BIT,bit|INDEX,INDEX,byte"},
    {"s", "bitpos KEY 0|1 ?INDEX|INDEX,INDEX|INDEX,BIT,bit|INDEX,INDEX,byte"},
    {"s", "bitop and|or|xor|not KEY KEY ?KEY ?KEY"},
    {"s",
     "bitfield KEY ?overflow,OVERFLOW *set,WIDTH,PLACE,INTEGER|get,WIDTH,PLACE|"
     "incrby,WIDTH,PLACE,INTEGER|overflow,OVERFLOW"},
    {"s", "bitfield_ro KEY *get,WIDTH,PLACE ?get,u8,0|set,u8,0,1"},

    {"h", "hset|hmset KEY NAME,TEXT *NAME,NUMBER *FEW,TEXT"},
    {"h", "hsetnx KEY NAME TEXT"},
    {"h", "hget|hexists|hstrlen KEY NAME"},
    {"h", "hmget|hdel KEY NAME *NAME"},
    {"h", "hgetall|hkeys|hvals|hlen KEY"},
    {"h", "hincrby,KEY,NAME,INTEGER|hincrbyfloat,KEY,NAME,FLOAT"},
    {"h", "hrandfield KEY ?INDEX|INDEX,withvalues"},
    {"h", "hscan KEY CURSOR *match,PATTERN|count,INDEX"},

    {"l", "lpush|rpush|lpushx|rpushx KEY FEW *NAME"},
    {"ld", "lpop|rpop KEY ?INDEX"},
    {"l", "lmpop 1,KEY|2,KEY,KEY left|right ?count,INDEX"},
    {"l", "lmove KEY KEY left|right left|right"},
    {"l", "rpoplpush,KEY,KEY|llen,KEY"},
    {"l", "lindex,KEY,INDEX|lset,KEY,INDEX,NAME"},
    {"l", "linsert KEY before|after FEW NAME"},
    {"l", "lrange|ltrim KEY INDEX INDEX"},
    {"l", "lrem KEY INDEX FEW"},
    {"l", "lpos KEY FEW *rank,INDEX|count,INDEX|maxlen,INDEX"},

    {"t", "sadd|srem|smismember KEY NAME *NAME *SMALL"},
    {"i", "sadd|srem KEY INTEGER *INTEGER"},
    {"ti", "smembers|scard KEY"},
    {"t", "sismember,KEY|smove,KEY,KEY NAME"},
    {"ti", "spop|srandmember KEY ?INDEX"},
    {"ti", "sscan KEY CURSOR *match,PATTERN|count,INDEX"},
    {"tti", "sunion|sinter|sdiff KEY ?OTHER ?OTHER"},
    {"ti", "sunionstore|sinterstore|sdiffstore KEY KEY ?KEY"},
    {"tti", "sintercard 1,KEY|2,KEY,OTHER|3,KEY,OTHER,OTHER *limit,INDEX"},

    {"z", "zadd KEY ?nx|xx ?gt|lt ?ch FLOAT,NAME *SMALL,FEW"},
    {"z", "zadd KEY ?nx|xx ?gt|lt incr ?ch FLOAT,NAME"},
    {"z", "zincrby KEY FLOAT NAME"},
    {"z", "zscore|zrank|zrevrank KEY NAME"},
    {"z", "zmscore|zrem KEY NAME *NAME"},
    {"z", "zpopmin|zpopmax|zcard KEY ?INDEX"},
    {"z", "zmpop 1,KEY|2,KEY,KEY min|max ?count,INDEX"},
    {"z", "zrandmember KEY ?INDEX|INDEX,withscores"},
    {"z", "zscan KEY CURSOR *match,PATTERN|count,INDEX"},
    {"z", "zrange|zrevrange KEY INDEX INDEX ?withscores|rev|limit,1,-1"},
    {"z", "zrange KEY BOUND BOUND byscore ?rev ?limit,INDEX,INDEX ?withscores"},
    {"z",
     "zrangebyscore|zrevrangebyscore KEY BOUND BOUND ?withscores "
     "?limit,INDEX,INDEX"},
    {"z", "zcount|zremrangebyscore KEY BOUND BOUND"},
    {"z", "zremrangebyrank KEY INDEX INDEX"},
    {"x", "zrange KEY LEX LEX bylex ?rev ?limit,INDEX,INDEX"},
    {"x", "zrangebylex|zrevrangebylex KEY LEX LEX ?limit,INDEX,INDEX"},
    {"x", "zlexcount|zremrangebylex KEY LEX LEX"},
    {"zx",
     "zrangestore KEY KEY INDEX,INDEX|BOUND,BOUND,byscore|LEX,LEX,bylex ?rev "
     "?limit,INDEX,INDEX"},
    {"zzxt",
     "zunion|zinter 1,KEY|2,KEY,OTHER|2,KEY,OTHER,weights,FLOAT,FLOAT|3,KEY,"
     "OTHER,OTHER,weights,FLOAT,FLOAT,FLOAT ?aggregate,AGGREGATE withscores"},
    {"zzxt",
     "zdiff|zunion|zinter 1,KEY|2,KEY,OTHER|3,KEY,OTHER,OTHER ?withscores"},
    {"zzxt", "zintercard 1,KEY|2,KEY,OTHER *limit,INDEX"},
    {"zt",
     "zunionstore|zinterstore KEY 1,KEY|2,KEY,KEY,weights,FLOAT,FLOAT "
     "?aggregate,AGGREGATE"},
    {"zt", "zdiffstore KEY 1,KEY|2,KEY,KEY"},

    {"di", "sort|sort_ro KEY ?asc|desc ?limit,INDEX,INDEX ?alpha"},
    {"ldtz",
     "sort|sort_ro KEY *alpha|desc|by,nosort|get,#|get,a|limit,INDEX,INDEX"},
};

// Each pool is its name and its arguments, with semicolons between them.
inline constexpr std::string_view kPools[] = {
    "FEW;a;b;ab;",
    "NAME;a;b;ab;;c;B;abc;1;10;-1;-a;01;a b;\xff;LONG;ZERO",
    "TEXT;a;;hello;ohmytext;mynewtext;\xff\xff\xf0;\xff;\r\n;12;LONG;ZERO",
    "SMALL;0;1;2;3;-1;-2;10;9;-10;100",
    ("INTEGER;0;1;-1;5;-7;127;-128;255;256;65536;-2147483649;"
     "9223372036854775807;-9223372036854775808;9223372036854775806"),
    "NUMBER;0;1;-5;10;1.5;3.0e3;9223372036854775807;-9223372036854775808",
    ("INDEX;0;0;1;1;2;2;3;4;7;30;-1;-1;-1;-2;-3;-5;-30;9223372036854775807;"
     "-9223372036854775807;-9223372036854775808"),
    ("FLOAT;0;-0;1;2;-1;1.5;0.1;0.2;-0.3;.5;+3;1e17;4e18;5e18;1e308;-1e308;"
     "1e-320;0x10;inf;-inf;+inf;1e-7;123456789.125"),
    "BOUND;-inf;-inf;+inf;+inf;(-inf;(inf;0;(0;1;(1;2;(2;-1;10;(1.5;100;(;; 1",
    "LEX;-;-;+;+;[a;(a;[ab;(ab;[b;(c;[;(;[1;(\xff",
    "BIT;0;1;7;8;9;15;16;23;39;40;100;2000;-1;-9;4294967295;4294967296",
    "WIDTH;u1;i1;u4;i5;u8;i8;u16;i32;u63;i63;i64;i64;u64",
    "PLACE;0;0;1;7;8;13;100;#0;#1;#3",
    "OVERFLOW;wrap;sat;fail",
    "AGGREGATE;sum;min;max",
    "CURSOR;0;0;0;0;0;7;-1;;+0;18446744073709551616",
    "PATTERN;*;**;a*;*b*;?;??;[a-c];[^a]*;[c-a]?;\\a;[\\a;[a-;a[;[];*?*c;;-*",
    "SECONDS;100000;200000;300000;0;-1;9223372036854775;9223372036854775807",
    "MILLIS;100000000;200000000;250000000;0;-1;9223372036854775807",
    "DATE;8000000000;8000000001;9000000000;1;0;-1;9223372036854776",
    ("MILLIDATE;8000000000000;8000000001499;8000000001500;1;0;-1;"
     "9223372036854775807"),
    ("JUNK;;x;0;1;2;-1;-0;+1;01; 1;1 ;1.5;nan;inf;1e999;1e-999;1e5000;(;[;-;+;"
     "9223372036854775808;-9223372036854775808;4611686018427387904;"
     "-4611686018427387904;NX;XX;GT;Count;LIMIT;WithScores;REV;BYLEX;BYSCORE;"
     "match;type;weights;aggregate;store;get;by;*;EX;persist;keepttl;bit;ZERO"),
};

class CommandMaker {
 public:
  explicit CommandMaker(uint64_t seed) : random_(seed) {
    for (const std::string_view text : kPools) {
      Words pool = WordsOf(text, ';');
      pools_[pool[0]].assign(pool.begin() + 1, pool.end());
    }
    pools_["LONG"] = {std::string(126, 'x'), std::string(127, 'x'),
                      std::string(300, 'y')};
    pools_["ZERO"] = {std::string("z\0y", 3)};
  }

  Random& random() { return random_; }
  const Shape& NextShape() {
    return kShapes[random_.Uniform(std::size(kShapes))];
  }
  // Some keys have the wrong kind.
  std::string KeyFor(const Shape& shape) {
    const std::string_view kinds = random_.OneIn(16) ? kAllKinds : shape.kinds;
    return {kinds[random_.Uniform(kinds.size())], random_.OneIn(2) ? '1' : '2'};
  }

  Words Make(const Shape& shape, const std::string& key) {
    Words made;
    for (const std::string& word : WordsOf(shape.words)) {
      const size_t max = word[0] == '?' ? 1 : word[0] == '*' ? 3 : 0;
      const Words alternatives = WordsOf(word.substr(max > 0 ? 1 : 0), '|');
      for (size_t n = max > 0 ? random_.Uniform(max + 1) : 1; n > 0; --n) {
        for (const std::string& name : WordsOf(OneOf(alternatives), ',')) {
          made.push_back(name == "KEY"     ? key
                         : name == "OTHER" ? KeyFor(shape)
                                           : Draw(name));
        }
      }
    }
    return made;
  }

  // Replaces, inserts, removes or swaps an argument.
  void Spoil(Words* words) {
    if (words->size() < 2) return;
    const auto place = [&] {
      return words->begin() + 1 +
             static_cast<std::ptrdiff_t>(random_.Uniform(words->size() - 1));
    };
    const auto at = place();
    const uint64_t how = random_.Uniform(6);
    if (how < 3) *at = Draw("JUNK");
    if (how == 3) words->insert(at + 1, Draw("JUNK"));
    if (how == 4) words->erase(at);
    if (how == 5) at->swap(*place());
  }

 private:
  const std::string& OneOf(const Words& words) {
    return words[random_.Uniform(words.size())];
  }
  std::string Draw(std::string name) {
    for (auto it = pools_.find(name); it != pools_.end();
         it = pools_.find(name)) {
      name = OneOf(it->second);
    }
    return name;
  }

  Random random_;
  std::map<std::string, Words> pools_;
};

}  // namespace lissom::commands

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_TYPES_COMMAND_SHAPES_H_
