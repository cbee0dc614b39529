// Export and import of column families, and the compaction of chosen files.
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/open/write_times.h"
#include "tests/src/rocksdb/c_fixture.h"
#include "tests/src/rocksdb/import_metadata.h"
#include "tests/support/latch.h"
#include "util/coding.h"
#include "util/hash.h"
#include "util/threads/sync_point.h"

namespace lissom::family_export_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Metadata;
using c_helpers::NewOptions;
using c_helpers::Owned;
using c_helpers::Rebuilt;
using c_helpers::Take;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

using Entries = std::vector<std::pair<std::string, std::string>>;

std::string TakeText(char* text) { return Take(text, std::strlen(text)); }

auto FilesOf(const Metadata& metadata) {
  return Owned(rocksdb_export_import_files_metadata_get_files(metadata.get()),
               rocksdb_livefiles_destroy);
}

std::vector<std::string> NamesIn(const rocksdb_livefiles_t* files) {
  std::vector<std::string> names(rocksdb_livefiles_count(files));
  for (int i = 0; std::string & name : names) {
    name = rocksdb_livefiles_name(files, i++);
  }
  return names;
}

class CFamilyExport : public c_helpers::CFixture {
 protected:
  static constexpr const char* kBytewise = "leveldb.BytewiseComparator";

  // Exports the default family into export_path_, and sets metadata_.
  std::string Export() {
    const auto checkpoint =
        Owned(rocksdb_checkpoint_object_create(db_, nullptr),
              rocksdb_checkpoint_object_destroy);
    const auto family = Owned(rocksdb_get_default_column_family_handle(db_),
                              rocksdb_column_family_handle_destroy);
    return ErrorOf([&](char** error) {
      metadata_.reset(rocksdb_checkpoint_export_column_family(
          checkpoint.get(), family.get(), export_path_.c_str(), error));
    });
  }

  // Imports metadata_ as the family "f1", and appends it to families_.
  std::string Import(bool moves = false, rocksdb_options_t* options = nullptr) {
    const auto how = Owned(rocksdb_import_column_family_options_create(),
                           rocksdb_import_column_family_options_destroy);
    rocksdb_import_column_family_options_set_move_files(how.get(), moves);
    return ErrorOf([&](char** error) {
      auto* const family = rocksdb_create_column_family_with_import(
          db_, options == nullptr ? options_ : options, "f1", how.get(),
          metadata_.get(), error);
      if (family != nullptr) families_.push_back(family);
    });
  }

  Entries Imported() {
    const auto it =
        Owned(rocksdb_create_iterator_cf(db_, read_, families_.back()),
              rocksdb_iter_destroy);
    Entries entries;
    rocksdb_iter_seek_to_first(it.get());
    for (size_t size = 0; rocksdb_iter_valid(it.get()) != 0;
         rocksdb_iter_next(it.get())) {
      const char* const key = rocksdb_iter_key(it.get(), &size);
      entries.emplace_back(std::string(key, size), "");
      const char* const value = rocksdb_iter_value(it.get(), &size);
      entries.back().second.assign(value, size);
    }
    EXPECT_EQ(ErrorOf(rocksdb_iter_get_error, it.get()), "");
    return entries;
  }

  // Leaves what an interrupted import does: a marker and an empty family.
  void LeaveEmptyFamily() {
    std::ofstream(
        absl::StrCat(path_, "/rocksdb-import-", absl::Hex(Hash64("f1"))))
        .close();
    families_.push_back(
        rocksdb_create_column_family(db_, options_, "f1", nullptr));
  }

  size_t StoredFamilies() {
    size_t count = 0;
    char** const names =
        rocksdb_list_column_families(options_, path_.c_str(), &count, nullptr);
    rocksdb_list_column_families_destroy(names, count);
    return count;
  }

  // Writes enough for several exported files, and returns it.
  Entries Fill(int count) {
    rocksdb_options_set_target_file_size_base(options_, 16 << 10);
    rocksdb_options_set_compression(options_, rocksdb_no_compression);
    EXPECT_EQ(Open(), "");
    Entries entries;
    for (int i = 0; i < count; ++i) {
      entries.emplace_back(std::to_string(1000 + i), std::string(1000, 'v'));
      EXPECT_EQ(Put(entries.back().first, entries.back().second), "");
    }
    return entries;
  }

  std::string export_path_ = directory_.path() + "/export";
  Metadata metadata_{nullptr, rocksdb_export_import_files_metadata_destroy};
};

TEST_F(CFamilyExport, CarriesMergesBlobsAndDeletions) {
  ASSERT_EQ(c_helpers::Set(options_, "enable_blob_files=1;min_blob_size=100"),
            "");
  rocksdb_options_set_merge_operator(
      options_, rocksdb_mergeoperator_create(
                    nullptr, c_helpers::Keep, c_helpers::Append,
                    c_helpers::NoPartialMerge, nullptr, c_helpers::Name));
  const std::string blob(5000, 'b');
  ASSERT_EQ(OpenWith({"", "a", "c", "d", "e"}), "");
  ASSERT_EQ(Put("b", blob) + Flush(), "");
  ASSERT_EQ(Delete("c") + DeleteRange("d", "e"), "");
  ASSERT_EQ(ErrorOf(rocksdb_merge, db_, write_, "a", 1, "1", 1), "");
  ASSERT_EQ(ErrorOf(rocksdb_merge, db_, write_, "m", 1, "2", 1), "");
  ASSERT_EQ(Export(), "");
  ASSERT_EQ(Put("later", ""), "");
  ASSERT_EQ(Import(), "");
  ASSERT_EQ(
      ErrorOf(rocksdb_merge_cf, db_, write_, families_[0], "m", 1, "3", 1), "");
  ASSERT_EQ(OpenFamilies({options_}), "");
  EXPECT_EQ(
      Imported(),
      (Entries{
          {"", ""}, {"a", "a1"}, {"b", blob}, {"e", "e"}, {"m", "new23"}}));
  EXPECT_FALSE(std::filesystem::is_empty(export_path_));
}

TEST_F(CFamilyExport, AFailedExportLeavesNoDirectory) {
  rocksdb_options_set_merge_operator(
      options_, rocksdb_mergeoperator_create(
                    nullptr, c_helpers::Keep, c_helpers::Append,
                    c_helpers::NoPartialMerge, nullptr, c_helpers::Name));
  Fill(50);
  ASSERT_EQ(ErrorOf(rocksdb_merge, db_, write_, "z", 1, "!", 1), "");
  EXPECT_THAT(Export(), StartsWith("Corruption"));
  EXPECT_FALSE(std::filesystem::exists(export_path_));
  ASSERT_EQ(Delete("z") + Export(), "");
  EXPECT_THAT(Export(), StartsWith("Invalid argument: Specified export_dir"));
  EXPECT_FALSE(std::filesystem::is_empty(export_path_));
}

TEST_F(CFamilyExport, ImportsRebuiltMetadataAndMovesTheFiles) {
  const Entries entries = Fill(100);
  ASSERT_EQ(Export(), "");
  const auto files = FilesOf(metadata_);
  std::vector<std::string> names = NamesIn(files.get());
  ASSERT_GT(names.size(), 3u);
  uint64_t count = 0;
  for (int i = 0; const std::string& name : names) {
    size_t size = 0;
    EXPECT_EQ(rocksdb_livefiles_directory(files.get(), i), export_path_);
    EXPECT_EQ(rocksdb_livefiles_size(files.get(), i),
              std::filesystem::file_size(export_path_ + name));
    EXPECT_EQ(rocksdb_livefiles_smallestkey(files.get(), i, &size),
              entries.at(count).first);
    count += rocksdb_livefiles_entries(files.get(), i);
    EXPECT_EQ(rocksdb_livefiles_largestkey(files.get(), i++, &size),
              entries.at(count - 1).first);
  }
  const std::string moved = directory_.path() + "/moved";
  std::filesystem::rename(export_path_, moved);
  names[0].erase(0, 1);  // A name need not begin with a slash.
  metadata_ = Rebuilt(
      TakeText(rocksdb_export_import_files_metadata_get_db_comparator_name(
          metadata_.get())),
      moved, names);
  ASSERT_EQ(Import(/*moves=*/true), "");
  EXPECT_EQ(Imported(), entries);
  EXPECT_TRUE(std::filesystem::is_empty(moved));
}

TEST_F(CFamilyExport, AListKeepsWhatTheProgramHasSet) {
  const auto files =
      Owned(rocksdb_livefiles_create(), rocksdb_livefiles_destroy);
  for (const char* directory : {"one", "two"}) {
    rocksdb_livefile_t* const file = rocksdb_livefile_create();
    rocksdb_livefile_set_directory(file, directory);
    rocksdb_livefile_set_column_family_name(file, "f");
    rocksdb_livefile_set_smallest_key(file, "a", 1);
    rocksdb_livefile_set_largest_key(file, "z", 1);
    rocksdb_livefile_set_level(file, 1);
    rocksdb_livefile_set_size(file, 2);
    rocksdb_livefile_set_smallest_seqno(file, 3);
    rocksdb_livefile_set_largest_seqno(file, 4);
    rocksdb_livefile_set_num_entries(file, 5);
    rocksdb_livefile_set_num_deletions(file, 6);
    rocksdb_livefiles_add(files.get(), file);
  }
  const rocksdb_livefiles_t* const list = files.get();
  size_t size = 0;
  EXPECT_THAT(
      (std::vector<std::string>{rocksdb_livefiles_directory(list, 0),
                                rocksdb_livefiles_directory(list, 1),
                                rocksdb_livefiles_column_family_name(list, 1),
                                rocksdb_livefiles_smallestkey(list, 1, &size),
                                rocksdb_livefiles_largestkey(list, 1, &size)}),
      ElementsAre("one", "two", "f", "a", "z"));
  EXPECT_EQ(rocksdb_livefiles_level(list, 1), 1);
  EXPECT_THAT((std::vector<uint64_t>{rocksdb_livefiles_size(list, 1),
                                     rocksdb_livefiles_smallest_seqno(list, 1),
                                     rocksdb_livefiles_largest_seqno(list, 1),
                                     rocksdb_livefiles_entries(list, 1),
                                     rocksdb_livefiles_deletions(list, 1)}),
              ElementsAre(2, 3, 4, 5, 6));
}

TEST_F(CFamilyExport, TwoExportsHaveDifferentFileNames) {
  ASSERT_EQ(OpenWith({"a"}), "");
  ASSERT_EQ(Export(), "");
  const std::vector<std::string> first = NamesIn(FilesOf(metadata_).get());
  export_path_ += "2/";
  ASSERT_EQ(Export(), "");
  EXPECT_NE(NamesIn(FilesOf(metadata_).get()), first);
}

TEST_F(CFamilyExport, AFamilyWithoutKeysHasNoFiles) {
  ASSERT_EQ(OpenWith({"a"}), "");
  ASSERT_EQ(Delete("a"), "");
  ASSERT_EQ(Export(), "");
  EXPECT_TRUE(std::filesystem::is_empty(export_path_));
  ASSERT_EQ(Import(), "");
  EXPECT_EQ(Imported(), Entries());
  // It is empty, but no import was interrupted.
  EXPECT_THAT(Import(), HasSubstr("Column family already exists"));
  ASSERT_EQ(OpenFamilies({options_}), "");
  EXPECT_THAT(Import(), HasSubstr("Column family already exists"));
}

TEST_F(CFamilyExport, AReadOnlyDatabaseOnlyExports) {
  ASSERT_EQ(OpenWith({"a"}), "");
  Close();
  db_ = rocksdb_open_for_read_only(options_, path_.c_str(), 0, nullptr);
  ASSERT_EQ(Export(), "");
  EXPECT_THAT(Import(), c_helpers::Refuses("read only"));
  ASSERT_EQ(Open(), "");
  ASSERT_EQ(Import(), "");
  EXPECT_EQ(Imported(), (Entries{{"a", "a"}}));
}

TEST_F(CFamilyExport, TheComparatorMustMatch) {
  const auto backwards = [](void*, const char* a, size_t a_size, const char* b,
                            size_t b_size) {
    return std::string_view(b, b_size).compare({a, a_size});
  };
  const auto comparator =
      Owned(rocksdb_comparator_create(nullptr, c_helpers::Keep, backwards,
                                      c_helpers::Name),
            rocksdb_comparator_destroy);
  rocksdb_options_set_comparator(options_, comparator.get());
  ASSERT_EQ(OpenWith({"a", "b"}), "");
  ASSERT_EQ(Export(), "");
  EXPECT_THAT(Import(false, NewOptions().get()),
              StartsWith("Invalid argument: Comparator name mismatch"));
  // The files know their order, whatever the metadata says.
  rocksdb_export_import_files_metadata_set_db_comparator_name(metadata_.get(),
                                                              kBytewise);
  EXPECT_THAT(Import(false, NewOptions().get()), HasSubstr("is ordered by"));
  rocksdb_export_import_files_metadata_set_db_comparator_name(metadata_.get(),
                                                              "test");
  ASSERT_EQ(Import(), "");
  EXPECT_EQ(Imported(), (Entries{{"b", "b"}, {"a", "a"}}));
  Close();
}

TEST_F(CFamilyExport, AFailedImportLeavesNoFamilyAndKeepsTheFiles) {
  Fill(50);
  ASSERT_EQ(Export(), "");
  const std::vector<std::string> names = NamesIn(FilesOf(metadata_).get());
  const std::string last = export_path_ + names.back();
  std::fstream(last).seekp(100).put('!');
  EXPECT_THAT(Import(/*moves=*/true), StartsWith("Corruption"));
  EXPECT_TRUE(std::filesystem::remove(last));
  EXPECT_THAT(Import(/*moves=*/true), StartsWith("IO error: No such file"));
  EXPECT_TRUE(std::filesystem::exists(export_path_ + names.front()));
  EXPECT_EQ(StoredFamilies(), 1u);
}

TEST_F(CFamilyExport, RejectsValuesThatWillExpire) {
  const Entries entries = Fill(50);
  const absl::Time now = absl::Now();
  ASSERT_TRUE(db_->db->PutWithExpiry({}, "z", "", now + absl::Hours(1)).ok());
  EXPECT_THAT(Export(), c_helpers::Refuses("values with a TTL"));
  EXPECT_FALSE(std::filesystem::exists(export_path_));
  ASSERT_TRUE(db_->db->PutWithExpiry({}, "z", "", now - absl::Hours(1)).ok());
  ASSERT_EQ(Export(), "");
  ASSERT_EQ(Import(), "");
  EXPECT_EQ(Imported(), entries);
}

TEST_F(CFamilyExport, ATtlDatabaseImportsWholeValuesAsIfWrittenNow) {
  ASSERT_EQ(Open(), "");
  std::string like_a_write_time;
  AppendFixed32(&like_a_write_time,
                static_cast<uint32_t>(absl::ToUnixSeconds(absl::Now())));
  ASSERT_EQ(Put("a", like_a_write_time), "");
  ASSERT_EQ(Export(), "");
  Close();
  const absl::Time before = absl::Now() - absl::Microseconds(1);
  db_ = rocksdb_open_with_ttl(options_, path_.c_str(), 3600, nullptr);
  ASSERT_EQ(Import(), "");
  EXPECT_EQ(Imported(), (Entries{{"a", like_a_write_time}}));
  EXPECT_GE(db_->db->GetExpiry({}, db_->HandleOf(families_[0]), "a").value() -
                absl::Seconds(kWriteTimeShiftSeconds),
            before);
  EXPECT_LE(db_->db->GetExpiry({}, db_->HandleOf(families_[0]), "a").value() -
                absl::Seconds(kWriteTimeShiftSeconds),
            absl::Now());
}

TEST_F(CFamilyExport, AnOldMarkerNeverLetsAnImportReplaceData) {
  ASSERT_EQ(OpenWith({"a"}), "");
  ASSERT_EQ(Export(), "");
  LeaveEmptyFamily();
  const ColumnFamily family = db_->HandleOf(families_[0]);
  ASSERT_EQ(ErrorOf(rocksdb_put_cf, db_, write_, families_[0], "b", 1, "b", 1),
            "");
  EXPECT_THAT(Import(), HasSubstr("Column family already exists"));
  ASSERT_TRUE(db_->db->Flush().ok());
  EXPECT_THAT(Import(), HasSubstr("Column family already exists"));
  EXPECT_EQ(Imported(), (Entries{{"b", "b"}}));
  // The marker does take effect once the family is empty.
  ASSERT_TRUE(db_->db->DropColumnFamily(family).ok());
  families_.push_back(
      rocksdb_create_column_family(db_, options_, "f1", nullptr));
  ASSERT_EQ(Import(), "");
  EXPECT_EQ(Imported(), (Entries{{"a", "a"}}));
}

TEST_F(CFamilyExport, ARepeatedImportKeepsAWriteThatArrivesMeanwhile) {
  const auto faulty =
      std::make_shared<FaultInjectionFileSystem>(options_->files);
  options_->files = faulty;
  ASSERT_EQ(OpenWith({"a"}), "");
  ASSERT_EQ(Export(), "");
  LeaveEmptyFamily();
  // The ingestion opens the file after the import has found the family empty.
  std::string write_error = "no write";
  faulty->Arm({.op = FileOp::kOpen,
               .path_contains = export_path_,
               .on_hit = [&](const std::string&) {
                 write_error = ErrorOf(rocksdb_put_cf, db_, write_,
                                       families_[0], "b", 1, "b", 1);
               }});
  EXPECT_THAT(Import(), StartsWith("IO error"));
  EXPECT_EQ(write_error, "");
  ASSERT_EQ(OpenFamilies({options_}), "");
  EXPECT_EQ(Imported(), (Entries{{"b", "b"}}));
}

TEST_F(CFamilyExport, ARepeatedImportFillsTheFamilyThatIsOpen) {
  ASSERT_EQ(OpenWith({"a"}), "");
  ASSERT_EQ(Export(), "");
  LeaveEmptyFamily();
  const auto other = NewOptions();
  rocksdb_options_set_uint64add_merge_operator(other.get());
  EXPECT_THAT(Import(false, other.get()), HasSubstr("with other options"));
  // A failure leaves the family, and the import can still be repeated.
  const std::string file =
      export_path_ + NamesIn(FilesOf(metadata_).get()).at(0);
  std::filesystem::rename(file, file + ".saved");
  std::ofstream(file) << "not a table";
  EXPECT_THAT(Import(), HasSubstr(file));
  std::filesystem::rename(file + ".saved", file);
  ASSERT_EQ(Import(), "");
  ASSERT_EQ(ErrorOf(rocksdb_put_cf, db_, write_, families_[0], "b", 1, "b", 1),
            "");
  EXPECT_EQ(Imported(), (Entries{{"a", "a"}, {"b", "b"}}));
}

TEST_F(CFamilyExport, AnExportWritesTheDataOnceAndAMovingImportNotAtAll) {
  for (const int kilobytes : {200, 2000}) {
    const auto disk = std::make_shared<MemoryFileSystem>();
    options_->files = disk;
    rocksdb_options_set_disable_auto_compactions(options_, 1);
    Fill(kilobytes);
    ASSERT_EQ(Flush(), "");
    const auto table_bytes_of = [&](auto call) {
      size_t index = disk->operation_count();
      EXPECT_EQ(call(), "");
      size_t bytes = 0;
      for (; index < disk->operation_count(); ++index) {
        const MemoryOperation operation = disk->operation(index);
        if (operation.path.ends_with(".sst")) bytes += operation.bytes.size();
      }
      return bytes;
    };
    const size_t exported = table_bytes_of([&] { return Export(); });
    EXPECT_GT(exported, size_t{1000} * kilobytes);
    EXPECT_LT(exported, size_t{1200} * kilobytes);
    EXPECT_EQ(table_bytes_of([&] { return Import(/*moves=*/true); }), 0u);
  }
}

TEST_F(CFamilyExport, AfterPowerLossAnImportIsCompleteOrCanBeRepeated) {
  const auto disk = std::make_shared<MemoryFileSystem>();
  options_->files = disk;
  const Entries entries = Fill(40);
  ASSERT_EQ(Export(), "");
  const size_t begin = disk->operation_count();
  ASSERT_EQ(Import(/*moves=*/true), "");
  const size_t end = disk->operation_count();
  Close();
  std::set<std::string> outcomes;
  CrashReplayer replayer(*disk);
  for (size_t point = begin; point <= end; ++point) {
    replayer.AdvanceTo(point);
    for (const CrashPolicy& policy :
         {CrashPolicy::SyncedOnly(), CrashPolicy::Everything(),
          CrashPolicy::Torn(point)}) {
      SCOPED_TRACE(std::to_string(point) + " " + ToString(policy));
      options_->files = replayer.Image(policy);
      const bool exists = StoredFamilies() == 2;
      ASSERT_EQ(exists ? OpenFamilies({options_}) : Open(), "");
      const bool is_complete = exists && !Imported().empty();
      outcomes.insert(is_complete ? "complete" : exists ? "empty" : "absent");
      ASSERT_TRUE(is_complete || point < end);
      if (is_complete) {
        ASSERT_THAT(Import(/*moves=*/true), HasSubstr("already exists"));
      } else {
        ASSERT_EQ(Import(/*moves=*/true), "");
      }
      ASSERT_EQ(Imported(), entries);
      Close();
      ASSERT_EQ(ErrorOf(rocksdb_destroy_db, options_, path_.c_str()), "");
      for (const std::string& name :
           options_->files->ListDirectory(path_).value_or(
               std::vector<std::string>())) {
        ASSERT_THAT(name, testing::Not(StartsWith("rocksdb-import")));
      }
    }
  }
  EXPECT_THAT(outcomes, ElementsAre("absent", "complete", "empty"));
}

// A compaction filter that removes the values for which `state`, a pointer to
// a std::function, returns true.
using RemovesValue = std::function<bool(std::string_view)>;
auto NewFilter(RemovesValue* state) {
  const auto call = [](void* its, int, const char*, size_t, const char* value,
                       size_t size, char**, size_t*,
                       unsigned char*) -> unsigned char {
    return (*static_cast<RemovesValue*>(its))({value, size}) ? 1 : 0;
  };
  return Owned(rocksdb_compactionfilter_create(state, c_helpers::Keep, call,
                                               c_helpers::Name),
               rocksdb_compactionfilter_destroy);
}

TEST_F(CFamilyExport, SkipsKeysThatAFilterRemovesMeanwhile) {
  struct Files final : ForwardingFileSystem {
    using ForwardingFileSystem::ForwardingFileSystem;
    absl::StatusOr<std::unique_ptr<WritableFile>> Create(
        const std::string& path, const IoContext& context) override {
      if (path.starts_with("/export/")) before_export();
      return ForwardingFileSystem::Create(path, context);
    }
    std::function<void()> before_export;
  };
  const auto files =
      std::make_shared<Files>(std::make_shared<MemoryFileSystem>());
  files->before_export = [this] { Compact(); };
  options_->files = files;
  export_path_ = "/export";
  RemovesValue removes = [](std::string_view value) { return value == "b"; };
  rocksdb_options_set_compaction_filter(options_, NewFilter(&removes).get());
  ASSERT_EQ(OpenWith({"a", "b", "c"}), "");
  EXPECT_EQ(Export(), "");
  ASSERT_EQ(Import(), "");
  EXPECT_EQ(Imported(), (Entries{{"a", "a"}, {"c", "c"}}));
  Close();
}

class CCompactFiles : public c_helpers::CFixture {
 protected:
  std::vector<std::string> Tables() {
    return NamesIn(
        Owned(rocksdb_livefiles(db_), rocksdb_livefiles_destroy).get());
  }

  std::string CompactFiles(const std::vector<std::string>& names, int level) {
    std::vector<const char*> pointers;
    pointers.reserve(names.size());
    for (const std::string& name : names) pointers.push_back(name.c_str());
    char** paths = nullptr;
    size_t count = 0;
    std::string error =
        ErrorOf(rocksdb_compact_files, db_, how_.get(), pointers.data(),
                pointers.size(), level, 0, &paths, &count, info_.get());
    outputs_.assign(paths, paths + count);
    rocksdb_compact_files_output_file_names_destroy(paths, count);
    return error;
  }

  const std::shared_ptr<rocksdb_compaction_options_t> how_ = Owned(
      rocksdb_compaction_options_create(), rocksdb_compaction_options_destroy);
  const std::shared_ptr<rocksdb_compactionjobinfo_t> info_ = Owned(
      rocksdb_compactionjobinfo_create(), rocksdb_compactionjobinfo_destroy);
  std::vector<std::string> outputs_;
};

TEST_F(CCompactFiles, MergesTheFilesAndLeavesOtherKeysAlone) {
  rocksdb_options_set_disable_auto_compactions(options_, 1);
  ASSERT_EQ(OpenWith({"a", "b", "c"}), "");
  ASSERT_EQ(Flush(), "");
  ASSERT_EQ(Delete("b"), "");
  ASSERT_EQ(Flush(), "");
  const std::vector<std::string> inputs = Tables();
  ASSERT_EQ(Put("z", "z"), "");
  ASSERT_EQ(Flush(), "");
  ASSERT_EQ(CompactFiles({inputs.at(0), path_ + inputs.at(1)}, 1), "");
  ASSERT_EQ(Tables().size(), 2u);
  EXPECT_EQ(Property("num-files-at-level0"), 1u);
  EXPECT_THAT(outputs_, ElementsAre(path_ + Tables()[1]));
  EXPECT_EQ(rocksdb_compactionjobinfo_input_files_count(info_.get()), 2u);
  EXPECT_EQ(rocksdb_compactionjobinfo_input_records(info_.get()), 4u);
  EXPECT_EQ(rocksdb_compactionjobinfo_output_records(info_.get()), 2u);
  EXPECT_EQ(rocksdb_compactionjobinfo_base_input_level(info_.get()), 0);
  EXPECT_EQ(Get("a") + Get("b") + Get("c") + Get("z"), "aabsentcz");
  // A file in the last level is rewritten too.
  const std::vector<std::string> merged = outputs_;
  ASSERT_EQ(CompactFiles(merged, 6), "");
  EXPECT_EQ(outputs_.size(), 1u);
  EXPECT_FALSE(std::filesystem::exists(merged[0]));
}

TEST_F(CCompactFiles, AcceptsTheLevelOfAFileWithFewLevels) {
  rocksdb_options_set_num_levels(options_, 4);
  ASSERT_EQ(OpenWith({"a"}), "");
  Compact();
  const auto files = Owned(rocksdb_livefiles(db_), rocksdb_livefiles_destroy);
  EXPECT_EQ(CompactFiles(Tables(), rocksdb_livefiles_level(files.get(), 0)),
            "");
}

#ifdef LISSOM_CHECKS
TEST_F(CCompactFiles, CanBeCanceledWhileItRuns) {
  const auto canceled = Owned(rocksdb_compaction_options_canceled_create(),
                              rocksdb_compaction_options_canceled_destroy);
  rocksdb_compaction_options_set_canceled(how_.get(), canceled.get());
  Latch stopped(1);
  SyncPoints::Set("CancelWatcher:Stopped", [&] { stopped.count_down(); });
  RemovesValue removes = [&](std::string_view) {
    rocksdb_compaction_options_canceled_set(canceled.get(), 1);
    stopped.wait();
    return true;
  };
  rocksdb_options_set_compaction_filter(options_, NewFilter(&removes).get());
  ASSERT_EQ(Open(), "");
  for (int i = 0; i < 10'000; ++i) ASSERT_EQ(Put(std::to_string(i), "v"), "");
  ASSERT_EQ(Flush(), "");
  EXPECT_THAT(CompactFiles(Tables(), 1), StartsWith("Result incomplete"));
  EXPECT_EQ(Get("0"), "v");
  Close();
  SyncPoints::ClearAll();
}
#endif  // LISSOM_CHECKS

TEST_F(CCompactFiles, RejectsWrongArgumentsAndCanBeCanceled) {
  ASSERT_EQ(OpenWith({"a"}), "");
  ASSERT_EQ(Flush(), "");
  const std::vector<std::string> tables = Tables();
  for (const std::string& error :
       {CompactFiles({}, 1), CompactFiles({tables[0], "/000999.sst"}, 1),
        CompactFiles(tables, -1), CompactFiles(tables, 7)}) {
    EXPECT_THAT(error, StartsWith("Invalid argument"));
  }
  const auto canceled = Owned(rocksdb_compaction_options_canceled_create(),
                              rocksdb_compaction_options_canceled_destroy);
  rocksdb_compaction_options_set_canceled(how_.get(), canceled.get());
  rocksdb_compaction_options_canceled_set(canceled.get(), 1);
  EXPECT_THAT(CompactFiles(tables, 1), StartsWith("Result incomplete"));
  EXPECT_EQ(Tables(), tables);
  rocksdb_compaction_options_canceled_set(canceled.get(), 0);
  EXPECT_EQ(CompactFiles(tables, 1), "");
}

}  // namespace
}  // namespace lissom::family_export_test
