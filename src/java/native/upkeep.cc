// The native methods of Upkeep.java.
#include "src/rocksdb/open/upkeep.h"

#include <string>
#include <string_view>
#include <vector>

#include "db/bindings.h"
#include "src/java/native/arguments.h"
#include "src/rocksdb/files/live_copy.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/written.h"

namespace lissom::java {
namespace {

std::vector<const char*> PointersTo(const std::vector<std::string>& texts) {
  std::vector<const char*> pointers;
  pointers.reserve(texts.size());
  for (const std::string& text : texts) pointers.push_back(text.c_str());
  return pointers;
}

void FlushFamilies(rocksdb_t* db, const std::vector<int64_t>& addresses,
                   bool waits) {
  rocksdb_flushoptions_t options;
  options.wait = waits;
  std::vector<rocksdb_column_family_handle_t*> families;
  families.reserve(addresses.size());
  for (const int64_t address : addresses) {
    families.push_back(Type<rocksdb_column_family_handle_t*>::From(address));
  }
  c::FlushCfs(db, &options, families.data(), static_cast<int>(families.size()));
}

void CompactFamily(rocksdb_t* db, rocksdb_column_family_handle_t* family,
                   bool rewrites_last_level, std::string_view begin,
                   std::string_view end, jobject cancel_flag) {
  if (begin.data() != nullptr && end.data() != nullptr &&
      db->FamilyOf(family)->comparator->Compare(begin, end) > 0) {
    return;  // For RocksDB this is an empty range, and no error.
  }
  // The flag is the only byte of a direct ByteBuffer, or null.
  const void* const flag = cancel_flag == nullptr
                               ? nullptr
                               : Jni().GetDirectBufferAddress(cancel_flag);
  c::Check(c::CompactRange(db, family, rewrites_last_level, begin, end,
                           static_cast<const unsigned char*>(flag)));
}

void ChangeOptions(rocksdb_t* db, rocksdb_column_family_handle_t* family,
                   const std::vector<std::string>& names,
                   const std::vector<std::string>& values) {
  if (names.size() != values.size()) c::Reject("an option has no value");
  c::SetOptionsCf(db, family, static_cast<int>(names.size()),
                  PointersTo(names).data(), PointersTo(values).data());
}

void IngestFiles(rocksdb_t* db, rocksdb_column_family_handle_t* family,
                 const std::vector<std::string>& paths, bool move_files,
                 bool allow_global_seqno, bool allow_blocking_flush) {
  for (const std::string& path : paths) {
    if (c::Exists(*db->files, path)) continue;
    throw c::Error("IO error: No such file or directory: " + path);
  }
  rocksdb_ingestexternalfileoptions_t options;
  options.move_files = move_files;
  options.allow_global_seqno = allow_global_seqno;
  options.allow_blocking_flush = allow_blocking_flush;
  c::IngestExternalFileCf(db, family, PointersTo(paths).data(), paths.size(),
                          &options);
}

void ReleaseHeldFiles(rocksdb_t* db, bool ends_all) {
  bindings::ReleaseFiles(*db->db, ends_all);
}

void VerifyFiles(rocksdb_t* db) { c::Check(db->db->VerifyChecksums()); }

const Natives kUpkeepNatives(
    "Upkeep",
    {Native<FlushFamilies>("flush"), Native<c::FlushWal>("flushWal"),
     Native<CompactFamily>("compact"), Native<c::PauseCompactions>("pause"),
     Native<c::CancelAllBackgroundWork>("cancel"),
     Native<ChangeOptions>("setOptions"), Native<IngestFiles>("ingest"),
     Native<c::DisableFileDeletions>("holdFiles"),
     Native<ReleaseHeldFiles>("releaseFiles"), Native<VerifyFiles>("verify"),
     Native<c::TryCatchUpWithPrimary>("catchUp")});

}  // namespace
}  // namespace lissom::java
