package io.lissom.engines;

import io.camunda.zeebe.db.ColumnFamily;
import io.camunda.zeebe.db.TransactionContext;
import io.camunda.zeebe.db.ZeebeDb;
import io.camunda.zeebe.db.impl.DbCompositeKey;
import io.camunda.zeebe.db.impl.DbLong;
import io.camunda.zeebe.db.impl.DbString;
import io.camunda.zeebe.protocol.ZbColumnFamilies;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;

/**
 * One of Zeebe's column families, and a model of its contents. A key consists of a group and an
 * item; in the model it is the single number {@code group * ITEMS + item}.
 */
final class ModelledFamily {
  private static final int GROUPS = 100;
  private static final int ITEMS = 40;

  private final NavigableMap<Long, String> model = new TreeMap<>();
  private final DbLong group = new DbLong();
  private final DbLong item = new DbLong();
  private final DbCompositeKey<DbLong, DbLong> key = new DbCompositeKey<>(group, item);
  private final DbString value = new DbString();
  private final ColumnFamily<DbCompositeKey<DbLong, DbLong>, DbString> family;

  ModelledFamily(ZeebeDb<ZbColumnFamilies> db, ZbColumnFamilies name, TransactionContext context) {
    family = db.createColumnFamily(name, context, key, value);
  }

  /**
   * Makes random changes to one group, and compares reads with the model after each change.
   *
   * @param isReplay changes only the model, because the database already has the changes
   * @param commits if false, the model is restored at the end, and the caller must roll back
   */
  void change(Random random, boolean isReplay, boolean commits) {
    long first = random.nextInt(GROUPS) * ITEMS;
    NavigableMap<Long, String> ofGroup = model.subMap(first, true, first + ITEMS, false);
    NavigableMap<Long, String> before = new TreeMap<>(ofGroup);
    for (int count = random.nextInt(8); count > 0; count--) {
      long number = first + random.nextInt(ITEMS);
      int kind = random.nextInt(100);
      // A few values are too large for the buffer in which small ones reach the native code.
      String text = (random.nextLong() + " ").repeat(kind == 99 ? 1000 : random.nextInt(20));
      if (kind == 0) {
        ofGroup.clear();
      } else if (kind < 25) {
        ofGroup.remove(number);
      } else {
        ofGroup.put(number, text);
      }
      if (!isReplay) {
        write(number, kind == 0, ofGroup.get(number));
        compareAround(number, ofGroup);
      }
    }
    if (!commits) {
      ofGroup.clear();
      ofGroup.putAll(before);
    }
  }

  private void write(long number, boolean clearsGroup, String text) {
    select(number);
    if (clearsGroup) {
      family.whileEqualPrefix(
          group,
          (found, unused) -> {
            family.deleteExisting(found);
          });
    } else if (text == null) {
      family.deleteIfExists(key);
    } else {
      value.wrapString(text);
      family.upsert(key, value);
    }
  }

  private void compareAround(long number, NavigableMap<Long, String> ofGroup) {
    select(number);
    expect(model.get(number), Objects.toString(family.get(key), null), "the value of " + number);

    List<String> values = new ArrayList<>();
    family.whileEqualPrefix(
        group,
        (unused, found) -> {
          values.add(found.toString());
        });
    expect(List.copyOf(ofGroup.values()), values, "the group of " + number);

    select(number);
    List<String> previous =
        model.headMap(number, true).descendingMap().values().stream().limit(3).toList();
    ZeebeVersion.valuesBackwards(family, key, 3)
        .ifPresent(found -> expect(previous, found, "the values up to " + number));
  }

  void compareAll() {
    NavigableMap<Long, String> stored = new TreeMap<>();
    family.forEach((unused, found) ->
        stored.put(group.getValue() * ITEMS + item.getValue(), found.toString()));
    expect(model, stored, "the whole column family");
  }

  private void select(long number) {
    group.wrapLong(number / ITEMS);
    item.wrapLong(number % ITEMS);
  }

  private static void expect(Object expected, Object actual, String what) {
    if (!Objects.equals(expected, actual)) {
      Crash.fail("The database and the model disagree about " + what + ".");
    }
  }
}
