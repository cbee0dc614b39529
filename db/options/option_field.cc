#include "db/options/option_field.h"

#include <algorithm>
#include <array>
#include <concepts>
#include <iterator>
#include <limits>
#include <span>
#include <type_traits>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/time.h"
#include "db/options/option_values.h"
#include "util/merge_operator.h"
#include "util/os/posix_file_system.h"
#include "util/strings.h"

namespace lissom {
namespace {

// The values of each enum, in their order.
using Words = std::vector<std::string_view>;
Words WordsOf(WalRecoveryMode) {
  return {"point_in_time", "torn_tail_only", "absolute"};
}
Words WordsOf(StatisticsLevel) { return {"off", "sampled", "all"}; }
Words WordsOf(MemtableRep) { return {"tree", "skip_list"}; }
Words WordsOf(LogLevel) { return {"info", "warning", "error"}; }

template <typename T>
concept HasWords = std::is_enum_v<T>;

// Writes a field as text.
struct FieldPrinter {
  using Text = std::string;

  Text operator()(std::monostate) const { return ""; }
  Text operator()(const bool* v) const { return *v ? "true" : "false"; }
  Text operator()(const int* v) const { return absl::StrCat(*v); }
  Text operator()(const unsigned long* v) const { return SizeValueText(*v); }
  Text operator()(const unsigned long long* v) const {
    return SizeValueText(*v);
  }
  Text operator()(OptionField::FileMode v) const {
    return absl::StrFormat("%o", *v.bits);
  }
  template <typename Number>
  Text operator()(OptionField::OrAuto<Number> v) const {
    return *v.value == std::numeric_limits<Number>::max() ? "auto"
                                                          : (*this)(v.value);
  }
  Text operator()(const double* v) const { return NumberValueText(*v); }
  template <typename Value>
  Text operator()(const std::optional<Value>* v) const {
    return v->has_value() ? (*this)(&**v) : "auto";
  }
  Text operator()(const absl::Duration* v) const {
    return absl::FormatDuration(*v);
  }
  template <HasWords Enum>
  Text operator()(const Enum* v) const {
    const Words words = WordsOf(*v);
    const auto index = static_cast<size_t>(*v);
    return index < words.size() ? Text(words[index]) : absl::StrCat(index);
  }
  Text operator()(const std::vector<Compression>* v) const {
    return CompressionValueText(*v);
  }
  Text operator()(const FilterPolicy* v) const {
    if (*v == FilterPolicy::None()) return "none";
    return "bloom:" + NumberValueText(v->bits_per_key());
  }
  Text operator()(const PrefixExtractor* v) const {
    return v->length() == 0 ? "none" : absl::StrCat("fixed:", v->length());
  }
  template <typename Named>
  Text operator()(const std::shared_ptr<const Named>* v) const {
    return *v == nullptr ? "none" : NameValueText((*v)->Name());
  }
  Text operator()(const std::shared_ptr<CompactionFilterFactory>* v) const {
    return *v == nullptr ? "none" : "custom";
  }
};

// Sets a field from `text`. Each function returns nullopt, or what the text
// should have been.
struct FieldParser {
  using Wanted = std::optional<std::string>;

  std::string_view text;
  const OptionObjects& objects;

  bool Is(std::string_view word) const {
    return absl::EqualsIgnoreCase(ToAbsl(text), ToAbsl(word));
  }
  // What follows "KIND:". Empty: the text does not begin with that.
  std::string_view After(std::string_view kind) const {
    const size_t colon = text.find(':');
    if (colon == std::string_view::npos ||
        !FieldParser{WithoutBlanks(text.substr(0, colon)), objects}.Is(kind)) {
      return {};
    }
    return WithoutBlanks(text.substr(colon + 1));
  }
  template <typename Value>
  static Wanted Take(std::optional<Value> parsed, Value* v,
                     const char* wanted) {
    if (!parsed.has_value()) return wanted;
    *v = *std::move(parsed);
    return std::nullopt;
  }
  // Takes the first of `known` that has the name in the text.
  template <typename Named>
  Wanted ByName(std::span<const std::shared_ptr<const Named>> known,
                std::shared_ptr<const Named>* v) const {
    const std::optional<std::string> name = ParseNameValue(text);
    for (const std::shared_ptr<const Named>& object : known) {
      if (object == nullptr || name != object->Name()) continue;
      *v = object;
      return std::nullopt;
    }
    return "the name of a built-in object, or of the object in the base "
           "options";
  }

  Wanted operator()(std::monostate) const {
    return "an object, which only a program can set";
  }
  Wanted operator()(bool* v) const {
    bool value = Is("on");
    if (!value && !Is("off") && !absl::SimpleAtob(ToAbsl(text), &value)) {
      return "true or false";
    }
    *v = value;
    return std::nullopt;
  }
  Wanted operator()(int* v) const {
    int value = 0;
    if (!absl::SimpleAtoi(ToAbsl(text), &value)) return "a whole number";
    *v = value;
    return std::nullopt;
  }
  template <std::unsigned_integral Size>
  Wanted operator()(Size* v) const {
    return Take<Size>(ParseSizeValue(text), v, "a size such as 4096 or 64 MiB");
  }
  Wanted operator()(OptionField::FileMode v) const {
    return Take(ParseFileMode(text), v.bits, kFileModeRule);
  }
  template <typename Number>
  Wanted operator()(OptionField::OrAuto<Number> v) const {
    return Is("auto")
               ? Take<Number>(std::numeric_limits<Number>::max(), v.value, "")
               : (*this)(v.value);
  }
  Wanted operator()(double* v) const {
    return Take(ParseNumberValue(text), v, "a number");
  }
  template <typename Value>
  Wanted operator()(std::optional<Value>* v) const {
    if (Is("auto")) {
      v->reset();
      return std::nullopt;
    }
    Value value = 0;
    Wanted wanted = (*this)(&value);
    if (!wanted.has_value()) *v = value;
    return wanted;
  }
  Wanted operator()(absl::Duration* v) const {
    return Take(ParseDurationValue(text), v, "a time such as 90s or 24h");
  }
  template <HasWords Enum>
  Wanted operator()(Enum* v) const {
    const Words words = WordsOf(*v);
    std::string list;
    for (size_t i = 0; i < words.size(); ++i) {
      if (Is(words[i])) return Take<Enum>(static_cast<Enum>(i), v, "");
      if (i != 0) list += i + 1 < words.size() ? ", " : " or ";
      list += words[i];
    }
    return list;
  }
  Wanted operator()(std::vector<Compression>* v) const {
    return Take(ParseCompressionValue(text), v,
                "a list of up to 7 of none, auto, frames, zstd:LEVEL and "
                "zstd:LEVEL:DICTIONARY_SIZE");
  }
  Wanted operator()(FilterPolicy* v) const {
    const std::optional<double> bits = ParseNumberValue(After("bloom"));
    if (!bits.has_value() && !Is("none")) return "none or bloom:BITS";
    *v = bits.has_value() ? FilterPolicy::Bloom(*bits) : FilterPolicy::None();
    return std::nullopt;
  }
  Wanted operator()(PrefixExtractor* v) const {
    const std::optional<uint64_t> length = ParseSizeValue(After("fixed"));
    if (!length.has_value() && !Is("none")) return "none or fixed:LENGTH";
    *v = length.has_value() ? PrefixExtractor::FixedLength(*length)
                            : PrefixExtractor::None();
    return std::nullopt;
  }
  Wanted operator()(std::shared_ptr<const Comparator>* v) const {
    const std::array known = {objects.family.comparator,
                              objects.database.comparator, BytewiseComparator(),
                              ReverseBytewiseComparator()};
    return ByName<Comparator>(known, v);
  }
  Wanted operator()(std::shared_ptr<const MergeOperator>* v) const {
    if (Is("none")) {
      v->reset();
      return std::nullopt;
    }
    const std::array known = {
        objects.family.merge_operator, objects.database.merge_operator,
        FindStockMergeOperator(ParseNameValue(text).value_or(""))};
    return ByName<MergeOperator>(known, v);
  }
  Wanted operator()(std::shared_ptr<CompactionFilterFactory>* v) const {
    const auto& factory = objects.family.compaction_filter_factory;
    if (!Is("none") && (!Is("custom") || factory == nullptr)) {
      return "none, or custom if the base options have one in the same place";
    }
    *v = Is("none") ? nullptr : factory;
    return std::nullopt;
  }
};

constexpr OptionField::Use kTunable = OptionField::Use::kTunable;
constexpr OptionField::Use kOneOpen = OptionField::Use::kOneOpen;

}  // namespace

std::string OptionField::Text() const {
  return std::visit(FieldPrinter{}, address);
}

absl::Status OptionField::Set(std::string_view text,
                              const OptionObjects& objects) const {
  const FieldParser::Wanted wanted =
      std::visit(FieldParser{WithoutBlanks(text), objects}, address);
  if (!wanted.has_value()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      ToAbsl(name), " takes ", *wanted, ", not '", Escape(text), "'"));
}

std::vector<OptionField> FieldsOfFamily(ColumnFamilyOptions& options) {
  ColumnFamilyOptions& o = options;
  return {
      {"comparator", &o.comparator},
      {"merge_operator", &o.merge_operator},
      {"compaction_filter_factory", &o.compaction_filter_factory},
      {"prefix_extractor", &o.prefix_extractor},
      {"expire_after", &o.expire_after},
      {"memtable_rep", &o.memtable_rep},
      {"block_cache_size", &o.block_cache_size},
      {"write_buffer_size", &o.write_buffer_size, kTunable},
      {"max_write_buffer_number", &o.max_write_buffer_number, kTunable},
      {"block_size", &o.block_size, kTunable},
      {"compression", &o.compression, kTunable},
      {"filter_policy", &o.filter_policy, kTunable},
      {"target_file_size_base", &o.target_file_size_base, kTunable},
      {"max_bytes_for_level_base", &o.max_bytes_for_level_base, kTunable},
      {"max_bytes_for_level_multiplier", &o.max_bytes_for_level_multiplier,
       kTunable},
      {"level0_file_num_compaction_trigger",
       &o.level0_file_num_compaction_trigger, kTunable},
      {"level0_slowdown_writes_trigger", &o.level0_slowdown_writes_trigger,
       kTunable},
      {"level0_stop_writes_trigger", &o.level0_stop_writes_trigger, kTunable},
      {"soft_pending_compaction_bytes_limit",
       &o.soft_pending_compaction_bytes_limit, kTunable},
      {"hard_pending_compaction_bytes_limit",
       &o.hard_pending_compaction_bytes_limit, kTunable},
      {"ttl", &o.ttl, kTunable},
      {"max_tombstone_age", &o.max_tombstone_age, kTunable},
      {"min_blob_size", OptionField::OrAuto<size_t>{&o.min_blob_size},
       kTunable},
      {"adaptive_compaction", &o.adaptive_compaction, kTunable},
      {"disable_auto_compactions", &o.disable_auto_compactions, kTunable}};
}

std::vector<OptionField> FieldsOfDatabase(Options& options) {
  DBOptions& o = options;
  std::vector<OptionField> fields = {
      {"create_if_missing", &o.create_if_missing, kOneOpen},
      {"error_if_exists", &o.error_if_exists, kOneOpen},
      {"random_seed", &o.random_seed, kOneOpen},
      {"use_saved_options", &o.use_saved_options, kOneOpen},
      {"reset_expiry_time", &o.reset_expiry_time, kOneOpen},
      {"lock_wait", &o.lock_wait, kOneOpen},
      {"flush_on_close", &o.flush_on_close, kOneOpen},
      {"strict_no_slowdown", &o.strict_no_slowdown, kOneOpen},
      {"begin_at_sequence_zero", &o.begin_at_sequence_zero, kOneOpen},
      {"info_log_level", &o.info_log_level, kOneOpen},
      {"max_log_file_size", &o.max_log_file_size, kOneOpen},
      {"keep_log_file_num", &o.keep_log_file_num, kOneOpen},
      {"file_mode", OptionField::FileMode{&o.file_mode}, kOneOpen},
      {"allow_fallocate", &o.allow_fallocate, kOneOpen},
      {"compact_when_idle", &o.compact_when_idle, kOneOpen},
      {"wal_bytes_per_sync", &o.wal_bytes_per_sync, kOneOpen},
      {"use_direct_io_for_flush_and_compaction",
       &o.use_direct_io_for_flush_and_compaction, kOneOpen},
      {"wal_recovery_mode", &o.wal_recovery_mode},
      {"memory_budget", &o.memory_budget},
      {"max_open_files", &o.max_open_files},
      {"max_background_jobs", &o.max_background_jobs},
      {"statistics_level", &o.statistics_level},
      {"keep_wal_bytes", &o.keep_wal_bytes},
      {"map_wal", &o.map_wal},
      {"map_tables", &o.map_tables},
      {"max_space_bytes", &o.max_space_bytes, kTunable},
      {"max_total_wal_size", &o.max_total_wal_size, kTunable},
      {"max_subcompactions", OptionField::OrAuto<int>{&o.max_subcompactions},
       kTunable},
      {"rate_limiter"},
      {"file_system"},
      {"clock"},
      {"executor"},
      {"info_log"},
      {"listeners"},
      {"resources"}};
  std::ranges::copy(FieldsOfFamily(options), std::back_inserter(fields));
  return fields;
}

absl::StatusOr<size_t> FindOption(const std::vector<OptionField>& fields,
                                  std::string_view name) {
  for (size_t i = 0; i < fields.size(); ++i) {
    if (fields[i].name == name) return i;
  }
  // The given name may have any length. Ours have fewer than 64 bytes.
  const std::string lower = absl::AsciiStrToLower(ToAbsl(name.substr(0, 64)));
  Options any;
  const std::vector<OptionField> all = FieldsOfDatabase(any);
  const auto distance = [&](const OptionField& field) {
    return EditDistance(lower, field.name);
  };
  const std::string_view nearest =
      std::ranges::min_element(all, {}, distance)->name;
  if (nearest == name) {
    return absl::InvalidArgumentError(absl::StrCat(
        ToAbsl(name),
        " is an option of the whole database, not of a column family"));
  }
  absl::Status status = absl::InvalidArgumentError(
      absl::StrCat("no option \"", Escape(name), "\"; the closest match is ",
                   ToAbsl(nearest)));
  // Python may have a keyword of its own that is nearer.
  const std::string names = absl::StrCat(Escape(name), " ", ToAbsl(nearest));
  status.SetPayload("lissom/options/unknown", absl::Cord(names));
  return status;
}

}  // namespace lissom
