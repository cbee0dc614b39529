// Every way we know to get a flag wrong, with what the user is told. The
// program itself is run: no workload starts, and it ends with 2.
#include "benchmarks/bench/bench_flags.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/status.h"
#include "tests/benchmarks/bench/program.h"
#include "tests/support/expect_ok.h"

namespace lissom::bench::bench_flags_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

struct Mistake {
  std::vector<std::string> arguments;
  std::string message;
};

std::vector<Mistake> Mistakes() {
  return {
      // Names.
      {{"--foo=1"}, "unknown flag --foo; lissom_bench --help lists the flags"},
      {{"-foo"}, "unknown flag --foo; lissom_bench --help lists the flags"},
      {{"--Num=1"}, "unknown flag --Num; lissom_bench --help lists the flags"},
      {{"--nonum"},
       "unknown flag --nonum; lissom_bench --help lists the flags"},
      {{"--=3"}, "unknown flag --; lissom_bench --help lists the flags"},
      {{"--n\xffm=1"},
       "unknown flag --n\\xffm; lissom_bench --help lists the flags"},
      {{"--undefok=bar", "--foo"},
       "unknown flag --foo; lissom_bench --help lists the flags"},
      // What is no flag.
      {{"readrandom"}, "unexpected argument 'readrandom'"},
      {{"--histogram", "1"}, "unexpected argument '1'"},
      {{"-"}, "unexpected argument '-'"},
      {{"--", "fillseq"}, "unexpected argument 'fillseq'"},
      // Whole numbers.
      {{"--num"}, "--num: its value is missing"},
      {{"--num="}, "--num=: not a whole number"},
      {{"--num=1x"}, "--num=1x: not a whole number"},
      {{"--num", "--histogram"}, "--num=--histogram: not a whole number"},
      {{"--num=1e6"}, "--num=1e6: not a whole number"},
      {{"--num= 5"}, "--num= 5: not a whole number"},
      {{"--num=0x10"}, "--num=0x10: not a whole number"},
      {{"--cache_size=64M"}, "--cache_size=64M: not a whole number"},
      {{"--num=0"}, "--num=0: not in 1 to 1099511627776"},
      {{"--num=-1"}, "--num=-1: not in 1 to 1099511627776"},
      {{"--num=1099511627777"},
       "--num=1099511627777: not in 1 to 1099511627776"},
      {{"--num=99999999999999999999"},
       "--num=99999999999999999999: not in 1 to 1099511627776"},
      {{"--seed=18446744073709551616"},
       "--seed=18446744073709551616: not in 0 to 18446744073709551615"},
      {{"--reads=-2"}, "--reads=-2: neither -1 nor in 0 to 1099511627776"},
      {{"--memory_budget=4194303"},
       "--memory_budget=4194303: neither -1 nor in 4194304 to 70368744177664"},
      {{"--open_files=10"},
       "--open_files=10: neither -1 nor in 64 to 1073741824"},
      {{"--key_size=7"}, "--key_size=7: not in 8 to 1048576"},
      {{"--threads=257"}, "--threads=257: not in 1 to 256"},
      {{"--readwritepercent=101"}, "--readwritepercent=101: not in 0 to 100"},
      {{"--batch_size=0"}, "--batch_size=0: not in 1 to 1048576"},
      // Other numbers.
      {{"--compression_ratio=half"}, "--compression_ratio=half: not a number"},
      {{"--compression_ratio=nan"}, "--compression_ratio=nan: not a number"},
      {{"--compression_ratio=1.5"}, "--compression_ratio=1.5: not in 0 to 1"},
      {{"--compression_ratio=-0.1"}, "--compression_ratio=-0.1: not in 0 to 1"},
      {{"--max_bytes_for_level_multiplier=inf"},
       "--max_bytes_for_level_multiplier=inf: not a number"},
      // Switches and texts.
      {{"--sync=maybe"}, "--sync=maybe: neither true nor false"},
      {{"--sync="}, "--sync=: neither true nor false"},
      {{"--nosync=1"}, "--nosync takes no value"},
      {{"--db="}, "--db=: must not be empty"},
      {{"--compression_type=brotli"},
       "--compression_type=brotli: not one of none, zstd, default, frames, "
       "snappy, lz4, lz4hc, zlib, bzip2, xpress"},
      {{"--merge_operator=bytesxor"},
       "--merge_operator=bytesxor: not one of put, max"},
      {{"--output_format=xml"}, "--output_format=xml: not one of text, json"},
      // Of db_bench, and not ours.
      {{"--cache_type=lru_cache"},
       "--cache_type is db_bench's and has no meaning here; "
       "--undefok=cache_type ignores it"},
      {{"--nouse_blob_db"},
       "--use_blob_db is db_bench's and has no meaning here; "
       "--undefok=use_blob_db ignores it"},
      {{"--compaction_style=1"},
       "--compaction_style can only be 0: compactions are leveled; "
       "--undefok=compaction_style ignores it"},
      {{"--num_levels=2"},
       "--num_levels can only be 7: there are seven levels; "
       "--undefok=num_levels ignores it"},
      {{"--use_direct_reads"},
       "--use_direct_reads can only be false: files are read through the "
       "kernel's cache; --undefok=use_direct_reads ignores it"},
      {{"--multiread_batched=false"},
       "--multiread_batched can only be true: multireadrandom reads each batch "
       "with one call; --undefok=multiread_batched ignores it"},
      {{"--enable_pipelined_write=true"},
       "--enable_pipelined_write can only be false: a group is inserted before "
       "the next one is logged; --undefok=enable_pipelined_write ignores it"},
      {{"--wal_dir=/dev/missing/wal"},
       "--wal_dir must be on the same file system as --db, because lissom "
       "stores its WAL files in the database directory"},
      // Several mistakes are reported together, each of them once.
      {{"--foo=1", "--num=x", "--bar", "--foo=2", "--use_blob_db", "--", "z"},
       "5 arguments are rejected:\n"
       "  unknown flag --foo; lissom_bench --help lists the flags\n"
       "  --num=x: not a whole number\n"
       "  unknown flag --bar; lissom_bench --help lists the flags\n"
       "  --use_blob_db is db_bench's and has no meaning here; "
       "--undefok=use_blob_db ignores it\n"
       "  unexpected argument 'z'"},
      // What the options say.
      {{"--write_buffer_size=1"},
       "options: write_buffer_size must be 64 KiB to 4 GiB"},
      {{"--rate_limiter_bytes_per_sec=1"},
       "rate limiter: bytes_per_second must be 1 KiB to 2^50"},
      // What contradicts itself.
      {{"--sync", "--disable_wal"},
       "--sync and --disable_wal contradict each other"},
      {{"--min_level_to_compress=2"},
       "--min_level_to_compress needs --compression_type"},
      {{"--min_blob_size=100"}, "--min_blob_size needs --enable_blob_files"},
      {{"--compression_level=3"},
       "--compression_level needs --compression_type=zstd or default"},
      {{"--compression_max_dict_bytes=4096"},
       "--compression_max_dict_bytes needs --compression_type=zstd or "
       "default"},
      {{"--blob_compression_type=lz4"},
       "--blob_compression_type must equal --compression_type, because lissom "
       "has one setting for both"},
      {{"--stats_per_interval=1"},
       "--stats_per_interval needs --stats_interval_seconds"},
      {{"--report_file=r.csv"},
       "--report_file needs --report_interval_seconds: without it nothing is "
       "reported"},
      {{"--transaction_db", "--optimistic_transaction_db"},
       "--transaction_db and --optimistic_transaction_db contradict each "
       "other"},
      // Workloads.
      {{"--benchmarks=randomtransaction"},
       "randomtransaction needs --transaction_db or "
       "--optimistic_transaction_db"},
      {{"--benchmarks=randomtransaction", "--transaction_db", "--sync"},
       "randomtransaction does not work with --sync"},
      {{"--benchmarks=compact0", "--disable_auto_compactions"},
       "compact0 does not work with --disable_auto_compactions"},
      {{"--benchmarks="}, "--benchmarks=: must not be empty"},
      {{"--benchmarks=,,"}, "--benchmarks names no workload"},
      {{"--benchmarks=readseq[X5"},
       "bad suffix in 'readseq[X5': it is [X5], [W2] or [X5-W2], counts 1 to "
       "1000"},
      {{"--benchmarks=readseq[X0]"},
       "bad suffix in 'readseq[X0]': it is [X5], [W2] or [X5-W2], counts 1 to "
       "1000"},
      {{"--benchmarks=readseq[Y5]"},
       "bad suffix in 'readseq[Y5]': it is [X5], [W2] or [X5-W2], counts 1 to "
       "1000"},
      {{"--benchmarks=readseq[X5-]"},
       "bad suffix in 'readseq[X5-]': it is [X5], [W2] or [X5-W2], counts 1 to "
       "1000"},
      {{"--benchmarks=readseq[]"},
       "bad suffix in 'readseq[]': it is [X5], [W2] or [X5-W2], counts 1 to "
       "1000"},
  };
}

TEST(BenchFlags, EachMistakeIsNamed) {
  const TestFolder folder;
  for (const Mistake& mistake : Mistakes()) {
    std::vector<std::string> arguments = mistake.arguments;
    // What is not refused would print something and end.
    arguments.insert(arguments.begin(),
                     {"--db=" + (folder / "db"), "--benchmarks=stats"});
    const Ended ended = bench::Run(folder, arguments);
    EXPECT_EQ(ended.err, "lissom_bench: " + mistake.message + "\n");
    EXPECT_EQ(ended.code, 2) << mistake.message;
    EXPECT_EQ(ended.out, "");
  }
  EXPECT_FALSE(std::filesystem::exists(folder / "db"));
}

TEST(BenchFlags, AnUnknownWorkloadIsToldWhichThereAre) {
  const TestFolder folder;
  const Ended ended = bench::Run(folder, {"--benchmarks=fillseq,readwrite"});
  EXPECT_EQ(ended.code, 2);
  EXPECT_THAT(ended.err,
              StartsWith("lissom_bench: unknown workload 'readwrite'; there "
                         "are:\n  fillseq: put all keys in order"));
  for (const Workload& workload : AllWorkloads()) {
    EXPECT_THAT(ended.err, HasSubstr("\n  " + std::string(workload.name) +
                                     ": " + std::string(workload.help)));
  }
}

TEST(BenchFlags, HelpNamesEveryFlag) {
  const TestFolder folder;
  const Ended ended = bench::Run(folder, {"--num=7", "--help"});
  EXPECT_EQ(ended.code, 0);
  EXPECT_EQ(ended.err, "");
  Flags flags;
  for (const Flag& flag : TableOf(flags).flags) {
    EXPECT_THAT(ended.out, HasSubstr("\n  --" + std::string(flag.name) + " "));
  }
}

// --- What is right, from within.

Flags Parsed(std::vector<const char*> arguments) {
  arguments.insert(arguments.begin(), "lissom_bench");
  Flags flags;
  const absl::Status status =
      ParseFlags(static_cast<int>(arguments.size()), arguments.data(), &flags);
  EXPECT_OK(status);
  return flags;
}

TEST(BenchFlags, ValuesComeInGflagsFourForms) {
  EXPECT_EQ(Parsed({"--num=5"}).run.num, 5U);
  EXPECT_EQ(Parsed({"--num", "5"}).run.num, 5U);
  EXPECT_EQ(Parsed({"-num=5"}).run.num, 5U);
  EXPECT_EQ(Parsed({"-num", "5"}).run.num, 5U);
  EXPECT_EQ(Parsed({"--num=5", "--num=6"}).run.num, 6U);  // The last counts.
}

TEST(BenchFlags, SwitchesComeInAllWords) {
  for (const char* yes : {"--sync", "-sync", "--sync=1", "--sync=t",
                          "--sync=True", "--sync=yes"}) {
    EXPECT_TRUE(Parsed({yes}).run.sync) << yes;
  }
  for (const char* no : {"--nosync", "--sync=0", "--sync=f", "--sync=FALSE",
                         "--sync=no", "--sync=n"}) {
    EXPECT_FALSE(Parsed({"--sync", no}).run.sync) << no;
  }
}

TEST(BenchFlags, MinusOneIsDbBenchsDefault) {
  const Flags flags = Parsed({"--num=7", "--reads=3", "--reads=-1",
                              "--writes=-1", "--bloom_bits=-1",
                              "--open_files=-1", "--compression_level=32767"});
  EXPECT_EQ(flags.run.Reads(), 7U);
  EXPECT_EQ(flags.run.Writes(), 7U);
  EXPECT_EQ(DatabaseOf(flags)->options.max_open_files, std::nullopt);
}

TEST(BenchFlags, MinusOneTurnsCacheAndFilterOffAsInDbBench) {
  const auto usual = DatabaseOf(Parsed({}));
  EXPECT_EQ(usual->options.block_cache_size, 256U << 20);
  EXPECT_EQ(usual->options.filter_policy.bits_per_key(), 10);
  const auto off = DatabaseOf(Parsed({"--cache_size=-1", "--bloom_bits=-1"}));
  EXPECT_EQ(off->options.block_cache_size, 0U);
  EXPECT_EQ(off->options.filter_policy.bits_per_key(), 0);
}

TEST(BenchFlags, BlobFilesAndTheMappedLogAreTurnedOn) {
  const auto size = [](const std::vector<const char*>& arguments) {
    return DatabaseOf(Parsed(arguments))->options.min_blob_size;
  };
  EXPECT_EQ(size({}), Options::kAutoBlobSize);
  EXPECT_EQ(size({"--enable_blob_files"}), 16U);
  EXPECT_EQ(size({"--enable_blob_files", "--min_blob_size=900"}), 900U);
  EXPECT_TRUE(DatabaseOf(Parsed({"--map_wal"}))->options.map_wal);
}

TEST(BenchFlags, DirectIoIsTurnedOn) {
  EXPECT_TRUE(DatabaseOf(Parsed({"--use_direct_io_for_flush_and_compaction"}))
                  ->options.use_direct_io_for_flush_and_compaction);
}

TEST(BenchFlags, MmapReadMapsTheTables) {
  EXPECT_FALSE(DatabaseOf(Parsed({}))->options.map_tables);
  EXPECT_FALSE(DatabaseOf(Parsed({"--nommap_read"}))->options.map_tables);
  EXPECT_TRUE(DatabaseOf(Parsed({"--mmap_read"}))->options.map_tables);
}

TEST(BenchFlags, TheDefaultCompressionIsAutoUnlessZstdIsTuned) {
  const auto with = [](const char* flag) {
    return DatabaseOf(Parsed({"--compression_type=default", flag}))
        ->options.compression;
  };
  const auto all_levels = [](Compression each) { return std::vector{each}; };
  EXPECT_EQ(with("--num=1"), all_levels(Compression::Auto()));
  EXPECT_EQ(with("--compression_level=3"), all_levels(Compression::Zstd(3)));
  EXPECT_EQ(with("--compression_max_dict_bytes=4096"),
            all_levels(Compression::Zstd(-1, 4096)));
}

TEST(BenchFlags, RocksDbsCodecsAreReplacedWithANote) {
  const auto expect = [](const std::string& codec, const char* flag,
                         Compression expected, const std::string& replacement) {
    const std::string type = "--compression_type=" + codec;
    const Flags flags = Parsed({type.c_str(), flag});
    EXPECT_THAT(DatabaseOf(flags)->options.compression, ElementsAre(expected))
        << codec;
    EXPECT_THAT(flags.notes,
                ElementsAre(type + " is replaced by " + replacement));
  };
  for (const char* fast : {"snappy", "lz4", "lz4hc"}) {
    expect(fast, "--min_level_to_compress=0", Compression::Auto(),
           "lissom's default compression");
    expect(fast, "--compression_max_dict_bytes=4096",
           Compression::Zstd(-1, 4096), "zstd at level -1");
  }
  for (const char* slow : {"zlib", "bzip2", "xpress"}) {
    expect(slow, "--num=1", Compression::Zstd(3), "zstd at level 3");
    expect(slow, "--compression_level=6", Compression::Zstd(6),
           "zstd at level 6");
  }
  EXPECT_THAT(DatabaseOf(Parsed({"--compression_type=LZ4",
                                 "--min_level_to_compress=1"}))
                  ->options.compression,
              ElementsAre(Compression::None(), Compression::Auto()));
  EXPECT_THAT(Parsed({"--compression_type=zstd"}).notes,
              ElementsAre(HasSubstr("uses level -1")));
  EXPECT_THAT(
      Parsed({"--compression_type=zstd", "--compression_level=3"}).notes,
      ElementsAre());
}

TEST(BenchFlags, WhatLissomLacksIsReplacedWithANote) {
  const Flags flags = Parsed(
      {"--memtablerep=vector", "--level0_file_num_compaction_trigger=5000000",
       "--level0_slowdown_writes_trigger=5000000",
       "--level0_stop_writes_trigger=5000000", "--max_background_flushes=3",
       "--max_background_compactions=9"});
  const auto database = DatabaseOf(flags);
  ASSERT_OK(database);
  const Options& options = database->options;
  EXPECT_EQ(options.memtable_rep, MemtableRep::kTree);
  EXPECT_EQ(options.level0_file_num_compaction_trigger, 1000);
  EXPECT_EQ(options.level0_slowdown_writes_trigger, 10000);
  EXPECT_EQ(options.level0_stop_writes_trigger, 10000);
  EXPECT_EQ(options.max_background_jobs, 12);
  EXPECT_THAT(
      flags.notes,
      ElementsAre(
          "--memtablerep=vector is replaced by tree",
          "--level0_file_num_compaction_trigger=5000000 is replaced by the "
          "maximum, 1000",
          StartsWith("--level0_slowdown_writes_trigger=5000000 is replaced"),
          StartsWith("--level0_stop_writes_trigger=5000000 is replaced"),
          HasSubstr("replaced by --max_background_jobs=12")));
}

TEST(BenchFlags, EachFlagWithoutAnEffectGetsANote) {
  for (const std::string flag :
       {"--allow_concurrent_memtable_write=false",
        "--blob_cache_numshardbits=4", "--blob_cache_size=1000",
        "--blob_file_size=1000", "--blob_garbage_collection_age_cutoff=0.5",
        "--blob_garbage_collection_force_threshold=1",
        "--bytes_per_sync=8388608", "--cache_high_pri_pool_ratio=0.5",
        "--cache_index_and_filter_blocks=0", "--cache_low_pri_pool_ratio=0",
        "--cache_numshardbits=4", "--delete_obsolete_files_period_micros=1000",
        "--num_levels=6", "--num_levels=8",
        "--pin_l0_filter_and_index_blocks_in_cache=1", "--stats_interval=1000",
        "--table_cache_numshardbits=4"}) {
    EXPECT_THAT(Parsed({flag.c_str(), flag.c_str()}).notes,
                ElementsAre(StartsWith(flag + " has no effect: ")));
  }
  EXPECT_THAT(Parsed({"--db=missing/db", "--wal_dir=missing/wal"}).notes,
              ElementsAre(StartsWith("--wal_dir has no effect: ")));
  EXPECT_THAT(Parsed({"--transaction_db"}).notes,
              ElementsAre(HasSubstr("in one step")));
  // A second --undefok adds to the first.
  EXPECT_THAT(
      Parsed({"--undefok=foo", "--undefok=use_blob_cache", "--foo",
              "--use_blob_cache=0"})
          .notes,
      ElementsAre("--foo is ignored because --undefok names it",
                  "--use_blob_cache is ignored because --undefok names it"));
}

TEST(BenchFlags, APendingCompactionLimitOfZeroIsNoLimit) {
  const auto database =
      DatabaseOf(Parsed({"--soft_pending_compaction_bytes_limit=0",
                         "--hard_pending_compaction_bytes_limit=0"}));
  ASSERT_OK(database);
  EXPECT_EQ(database->options.soft_pending_compaction_bytes_limit, UINT64_MAX);
  EXPECT_EQ(database->options.hard_pending_compaction_bytes_limit, UINT64_MAX);
}

TEST(BenchFlags, TheMergeOperatorCanBeChosen) {
  const auto merged = [](const char* flag) {
    const std::vector<std::string_view> operands = {"c", "a"};
    std::string result;
    EXPECT_TRUE(
        DatabaseOf(Parsed({flag}))
            ->options.merge_operator->FullMerge(
                {.key = "k", .existing = "b", .operands = operands}, &result));
    return result;
  };
  EXPECT_EQ(merged("--merge_operator=put"), "a");
  EXPECT_EQ(merged("--merge_operator=max"), "c");
  EXPECT_EQ(merged("--num=1"), "c");
}

TEST(BenchFlags, FramesCanBeChosen) {
  EXPECT_EQ(
      DatabaseOf(Parsed({"--compression_type=frames"}))->options.compression,
      std::vector{Compression::Frames()});
}

TEST(BenchFlags, AnAgeThatNothingReachesIsNone) {
  EXPECT_EQ(DatabaseOf(Parsed({"--ttl_seconds=60"}))->options.ttl,
            absl::Seconds(60));
  // db_bench's default.
  const auto never = DatabaseOf(Parsed({"--ttl_seconds=18446744073709551614"}));
  EXPECT_EQ(never->options.ttl, absl::ZeroDuration());
}

TEST(BenchFlags, UndefokPassesOverWhatIsNotKnown) {
  // With the value behind it, before and after, and what is db_bench's.
  EXPECT_EQ(
      Parsed({"--foo", "3", "--undefok=foo,bar,cache_type,compaction_style",
              "--bar", "--cache_type=x", "--compaction_style=1", "--num=4"})
          .run.num,
      4U);
  // A name is a switch's, too, that is turned off.
  EXPECT_EQ(Parsed({"--nofoo", "--nouse_blob_db", "--nopin_me=1",
                    "--undefok=foo,use_blob_db,nopin_me", "--num=4"})
                .run.num,
            4U);
}

TEST(BenchFlags, FixedFlagsMayBeGivenAsTheyAre) {
  EXPECT_THAT(
      Parsed({"--compaction_style=0", "--cache_index_and_filter_blocks",
              "--use_direct_reads=false", "--nommap_write",
              "--disable_auto_compactions=0",
              "--wal_dir=", "--enable_pipelined_write=false",
              "--multiread_batched", "--allow_concurrent_memtable_write=true",
              "--bytes_per_sync=1048576", "--blob_file_starting_level=0",
              "--blob_compression_type=none", "--prepopulate_blob_cache=0",
              "--use_blob_cache=1", "--use_shared_block_and_blob_cache=1"})
          .notes,
      ElementsAre());
}

TEST(BenchFlags, EachOptionReachesTheDatabase) {
  const auto database =
      DatabaseOf(Parsed({"--write_buffer_size=131072",
                         "--max_write_buffer_number=3",
                         "--memtablerep=skip_list",
                         "--cache_size=1000000",
                         "--max_background_jobs=5",
                         "--subcompactions=6",
                         "--block_size=8192",
                         "--bloom_bits=0",
                         "--compression_type=zstd",
                         "--compression_level=3",
                         "--min_level_to_compress=2",
                         "--compression_max_dict_bytes=4096",
                         "--target_file_size_base=2000000",
                         "--max_bytes_for_level_base=30000000",
                         "--max_bytes_for_level_multiplier=7.5",
                         "--level0_file_num_compaction_trigger=2",
                         "--level0_slowdown_writes_trigger=9",
                         "--level0_stop_writes_trigger=11",
                         "--soft_pending_compaction_bytes_limit=12",
                         "--hard_pending_compaction_bytes_limit=13",
                         "--max_total_wal_size=14000000",
                         "--num_column_families=15",
                         "--open_files=100",
                         "--rate_limiter_bytes_per_sec=1000000",
                         "--disable_auto_compactions",
                         "--wal_bytes_per_sync=65536",
                         "--disable_wal",
                         "--noverify_checksum"}));
  ASSERT_OK(database);
  const Options& options = database->options;
  EXPECT_EQ(options.write_buffer_size, 131072U);
  EXPECT_EQ(options.max_write_buffer_number, 3);
  EXPECT_EQ(options.memtable_rep, MemtableRep::kSkipList);
  EXPECT_EQ(options.block_cache_size, 1000000U);
  EXPECT_EQ(options.max_background_jobs, 5);
  EXPECT_EQ(options.max_subcompactions, 6);
  EXPECT_EQ(options.block_size, 8192U);
  ASSERT_EQ(options.compression.size(), 3U);
  EXPECT_FALSE(options.compression[1].enabled());
  EXPECT_EQ(options.compression[2].level(), 3);
  EXPECT_EQ(options.compression[2].dictionary_bytes(), 4096U);
  EXPECT_EQ(options.target_file_size_base, 2000000U);
  EXPECT_EQ(options.max_bytes_for_level_base, 30000000U);
  EXPECT_EQ(options.max_bytes_for_level_multiplier, 7.5);
  EXPECT_EQ(options.level0_file_num_compaction_trigger, 2);
  EXPECT_EQ(options.level0_slowdown_writes_trigger, 9);
  EXPECT_EQ(options.level0_stop_writes_trigger, 11);
  EXPECT_EQ(options.soft_pending_compaction_bytes_limit, 12U);
  EXPECT_EQ(options.hard_pending_compaction_bytes_limit, 13U);
  EXPECT_EQ(options.max_total_wal_size, 14000000U);
  EXPECT_EQ(options.max_open_files, 100);
  EXPECT_TRUE(options.disable_auto_compactions);
  EXPECT_EQ(options.wal_bytes_per_sync, 65536U);
  EXPECT_NE(options.rate_limiter, nullptr);
  EXPECT_EQ(database->column_families, 15U);
  EXPECT_TRUE(database->disable_wal);
  EXPECT_FALSE(database->verify_checksums);
}

TEST(BenchFlags, SizesFollowTheBudgetUnlessTheyAreSet) {
  const auto derived = DatabaseOf(Parsed({"--memory_budget=100000000"}));
  EXPECT_EQ(derived->options.write_buffer_size, std::nullopt);
  EXPECT_EQ(derived->options.block_cache_size, std::nullopt);
  const auto set = DatabaseOf(
      Parsed({"--memory_budget=100000000", "--cache_size=20000000"}));
  EXPECT_EQ(set->options.block_cache_size, 20000000U);
  EXPECT_EQ(set->options.memory_budget, 100000000U);
}

}  // namespace
}  // namespace lissom::bench::bench_flags_test
