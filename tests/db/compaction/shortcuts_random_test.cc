// Random histories in trees that take shortcuts, compared with a map. Many
// compactions are interrupted after a shortcut, so the next changes arrive
// while entries of level 0 have copies below the base level.
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/event_listener.h"
#include "lissom/merge_operator.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/db/read/expiry_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/raising_small_jobs.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::shortcuts_random_test {
namespace {

using Model = std::map<std::string, std::string>;

// An operand that is applied twice gives another value.
struct Concatenation final : MergeOperator {
  bool FullMerge(const Input& input, std::string* result) const override {
    *result = input.existing.value_or("");
    for (const std::string_view operand : input.operands) *result += operand;
    on_fold();
    return true;
  }
  std::string_view Name() const override { return "test.Concatenation"; }
  std::function<void()> on_fold;
};

// Only a shortcut writes a table below the output level of its compaction.
struct Watcher final : EventListener {
  void OnCompactionBegin(const CompactionEvent& event) override {
    running = event;
    has_taken_shortcut = false;
  }
  void OnTableCreated(const TableEvent& event) override {
    if (event.job != running.job || event.level <= running.output_level) return;
    has_taken_shortcut = true;
    on_shortcut(event);
  }
  void OnCompactionCompleted(const CompactionEvent& event) override {
    if (has_taken_shortcut && !event.status.ok()) on_interruption();
  }

  std::function<void(const TableEvent&)> on_shortcut;
  std::function<void()> on_interruption;  // After a shortcut was installed.
  CompactionEvent running;
  bool has_taken_shortcut = false;
};

class RandomShortcuts : public ExpiryWorld {
 protected:
  // What must have happened: tables that shortcuts wrote, and interruptions.
  enum Case : uint8_t {
    kIntoLastLevel,
    kAboveLastLevel,
    kWithOperands,
    kWithSnapshot,
    kBesideRangeDelete,
    kTableError,
    kManifestError,
    kPowerCut,
    kCases
  };
  struct Past {
    std::unique_ptr<const Snapshot> snapshot;
    Model model;
    bool keeps_range_delete = false;  // One that is newer is in a table.
  };

  RandomShortcuts() {
    options_.target_file_size_base = 16 << 10;
    options_.max_bytes_for_level_multiplier = 4;
    options_.level0_file_num_compaction_trigger = 2;
    options_.disable_auto_compactions = true;
    const auto merges = std::make_shared<Concatenation>();
    merges->on_fold = [this] { NoteFold(); };
    options_.merge_operator = merges;
    const auto watcher = std::make_shared<Watcher>();
    watcher->on_shortcut = [this](const TableEvent& e) { NoteShortcut(e); };
    watcher->on_interruption = [this] { ++seen_[interruption_]; };
    options_.listeners = {watcher};
  }
  // The callbacks use the members of this class.
  ~RandomShortcuts() override {
    pasts_.clear();
    db_.reset();
  }

  // The tree gets two or three levels below level 0.
  void Begin(bool is_deep) {
    options_.max_bytes_for_level_base = is_deep ? 24 << 10 : 48 << 10;
    options_.max_subcompactions = random_.OneIn(2) ? 1 : 3;
    pasts_.clear();
    Open();
    ASSERT_NE(db_, nullptr);
    for (int n = 0; n < kKeys; ++n) Set(Key(n));
    Compact();
  }

  void Set(const std::string& key) {
    Put(key, model_[key] = std::to_string(++changes_) + std::string(200, 'v'));
  }
  // Operands and range deletes prevent shortcuts while they are in level 0.
  void Change(bool is_plain) {
    const auto n = static_cast<int>(random_.Uniform(kKeys));
    const std::string key = Key(n);
    if (!is_plain && random_.OneIn(40)) {
      const std::string end = Key(n + 1 + static_cast<int>(random_.Uniform(9)));
      model_.erase(model_.lower_bound(key), model_.lower_bound(end));
      Ok(db_->DeleteRange({}, key, end));
      for (Past& past : pasts_) past.keeps_range_delete = true;
    } else if (!is_plain && random_.OneIn(3)) {
      const std::string operand = "+" + std::to_string(++changes_);
      model_[key] += operand;
      Ok(db_->Merge({}, key, operand));
    } else if (random_.OneIn(8)) {
      model_.erase(key);
      Ok(db_->Delete({}, key));
    } else {
      Set(key);
    }
  }
  // Fills level 0 up to its trigger.
  void WriteTables() {
    const bool is_plain = !random_.OneIn(4);
    for (int table = 0; table < 2; ++table) {
      for (uint64_t n = 10 + random_.Uniform(50); n > 0; --n) {
        Change(is_plain);
        if (random_.OneIn(300)) pasts_.push_back({db_->GetSnapshot(), model_});
      }
      Flush();
    }
    if (pasts_.size() > 2 || (!pasts_.empty() && random_.OneIn(4))) {
      pasts_.pop_front();
    }
  }

  // There is one thread, so the last operation shows which table is written.
  void NoteFold() {
    const MemoryOperation last = disk_->operation(disk_->operation_count() - 1);
    if (last.kind == MemoryOperation::Kind::kCreate ||
        last.kind == MemoryOperation::Kind::kAppend) {
      folded_into_.insert(last.path);
    }
  }
  void NoteShortcut(const TableEvent& table) {
    ++seen_[table.level == 6 ? kIntoLastLevel : kAboveLastLevel];
    if (folded_into_.contains(table.path)) ++seen_[kWithOperands];
    if (!pasts_.empty()) ++seen_[kWithSnapshot];
    if (!pasts_.empty() && pasts_.front().keeps_range_delete) {
      ++seen_[kBesideRangeDelete];
    }
  }
  // Lets an operation on tables or on the manifest fail, and all later ones.
  // The first step of the next compaction usually succeeds.
  void ArmInterruption() {
    interruption_ = static_cast<Case>(kTableError + random_.Uniform(3));
    const bool in_table = interruption_ == kTableError ||
                          (interruption_ == kPowerCut && random_.OneIn(2));
    files_->Arm(
        {.op = random_.OneIn(2) ? FileOp::kAppend : FileOp::kSync,
         .kind =
             in_table ? IoContext::Kind::kTable : IoContext::Kind::kManifest,
         .skip = 1 + random_.Uniform(in_table ? 5 : 2),
         .sticky = true,
         .effect = static_cast<Fault::Effect>(random_.Uniform(3)),
         .on_hit = [this](const std::string&) {
           if (!std::exchange(has_failed_, true) &&
               interruption_ == kPowerCut) {
             image_ = disk_->CrashImageNow(CrashPolicy::Torn(random_.Next()));
           }
         }});
  }
  // Runs compactions until none is due, or until one is interrupted.
  void RunCompactions() {
    folded_into_.clear();
    // Otherwise level 0 would soon be too long for shortcuts.
    const bool may_fail = !std::exchange(has_failed_, false);
    if (may_fail && !random_.OneIn(3)) ArmInterruption();
    time_->Advance(absl::Hours(1));  // A failed compaction is tried again.
    Ok(db_->SetOptions({{"disable_auto_compactions", "false"}}));
    RunTasks();
    files_->DisarmAll();
    if (image_ != nullptr) {
      pasts_.clear();
      Open(std::exchange(image_, nullptr));
    } else {
      Ok(db_->SetOptions({{"disable_auto_compactions", "true"}}));
      Ok(db_->Resume());
    }
  }

  // Scans merge the levels by sequence, and Gets take the first that has a key.
  void Compare(const Model& model, const Snapshot* snapshot) {
    const std::unique_ptr<Iterator> it =
        db_->NewIterator({.snapshot = snapshot});
    it->SeekToFirst();
    for (const auto& [key, value] : model) {
      ASSERT_TRUE(it->Valid()) << "a scan is wrong at " << key;
      ASSERT_EQ(it->key(), key) << "a scan is wrong at " << key;
      ASSERT_EQ(it->value(), value) << "a scan is wrong at " << key;
      it->Next();
    }
    ASSERT_FALSE(it->Valid());
    ASSERT_OK(it->status());
    for (auto n = static_cast<int>(random_.Uniform(4)); n < kKeys; n += 4) {
      const auto found = model.find(Key(n));
      ASSERT_EQ(Get(Key(n), snapshot),
                found == model.end() ? "-" : found->second);
    }
  }

  static constexpr int kKeys = 700;
  Random random_{TestSeed()};
  Model model_;
  std::deque<Past> pasts_;
  int changes_ = 0;
  std::set<std::string> folded_into_;  // Paths of tables.
  Case interruption_ = kTableError;
  bool has_failed_ = false;
  std::shared_ptr<MemoryFileSystem> image_;  // What a power cut has left.
  int seen_[kCases] = {};
};

TEST_F(RandomShortcuts, AgreeWithAMapAlsoAfterErrorsAndPowerCuts) {
  const RaisingSmallJobs raising;
  constexpr uint64_t kRoundsOfATree = 40;
  const uint64_t rounds = Scaled(400);
  for (uint64_t round = 0;
       round < rounds || *std::min_element(seen_, seen_ + kCases) == 0;
       ++round) {
    ASSERT_LT(round, rounds + 2000) << ::testing::PrintToString(seen_);
    if (round % kRoundsOfATree == 0) Begin(round / kRoundsOfATree % 2 == 1);
    ASSERT_FALSE(HasFailure());
    // After an interruption the same tables may be compacted again.
    if (!has_failed_ || random_.OneIn(2)) WriteTables();
    RunCompactions();
    ASSERT_NE(db_, nullptr);
    Compare(model_, nullptr);
    for (const Past& past : pasts_) Compare(past.model, past.snapshot.get());
    ASSERT_FALSE(HasFailure()) << "round " << round;
  }
  std::printf("Each case has occurred so often: %s\n",
              ::testing::PrintToString(seen_).c_str());
}

}  // namespace
}  // namespace lissom::shortcuts_random_test
