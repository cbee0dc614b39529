// The fields of the generated structs travel to and from the library as text,
// by their names.
#pragma once

#include <rocksdb/lissom/fields.h>

namespace ROCKSDB_NAMESPACE::lissom_c {

using Texts = std::map<std::string, std::string>;

// Calls `visit` with the name, the field and the default of each plain field,
// also of those in inner structs.
template <typename Fields, typename Struct, typename Visit>
void ForEachField(const std::string& prefix, Struct& options, Visit visit) {
  static const Fields& defaults = *new Fields;
  VisitMembers(&defaults, [&](const char* name, auto member) {
    using Type = std::decay_t<decltype(defaults.*member)>;
    if constexpr (std::is_scalar_v<Type> || std::is_same_v<Type, std::string> ||
                  std::is_same_v<Type, Status> ||
                  std::is_same_v<Type, std::vector<std::string>>) {
      visit(prefix + name, options.*member, defaults.*member);
    } else {
      ForEachField<Type>(prefix + name + ".", options.*member, visit);
    }
  });
}

inline std::string TextOf(const std::string& text) { return text; }
inline std::string TextOf(bool flag) { return flag ? "true" : "false"; }
inline std::string TextOf(double number) {
  std::ostringstream text;
  text.imbue(std::locale::classic());
  text.precision(17);
  text << number;
  return text.str();
}
template <typename Number>
std::string TextOf(Number number) {
  using Wide = std::conditional_t<std::is_signed_v<Number>, int64_t, uint64_t>;
  return std::to_string(static_cast<Wide>(number));
}

inline void Parse(const std::string& text, std::string& field) { field = text; }
inline void Parse(const std::string& text, Status& field) {
  field = text.empty() ? Status() : Status::LissomFromText(text.c_str());
}
inline void Parse(const std::string& text, std::vector<std::string>& list) {
  std::istringstream all(text);
  for (std::string one; std::getline(all, one, '\0');) list.push_back(one);
}
// A word that the library does not know belongs to an ignored option, which
// then keeps its value.
template <typename Type>
void Parse(const std::string& text, Type& field) {
  std::istringstream stream(text);
  stream.imbue(std::locale::classic());
  std::conditional_t<std::is_same_v<Type, double>, double, uint64_t> number = 0;
  if (stream >> number) field = static_cast<Type>(number);
}

// Adds the fields that differ from their defaults, or all of them.
template <typename Fields>
void AddTexts(const std::string& prefix, const Fields& options, bool all,
              Texts& texts) {
  ForEachField<Fields>(prefix, options,
                       [&](const auto& name, const auto& field, auto& usual) {
                         if (all || !std::equal_to<>()(field, usual))
                           texts[name] = TextOf(field);
                       });
}

template <typename Fields>
void TakeTexts(const std::string& prefix, const Texts& texts, Fields& options) {
  ForEachField<Fields>(prefix, options, [&](auto&& name, auto& field, auto&) {
    if (texts.count(name) != 0) Parse(texts.at(name), field);
  });
}

template <typename Fields>
Fields FieldsOf(const Texts& texts) {
  Fields fields;
  TakeTexts("", texts, fields);
  return fields;
}

// Reads what a LissomCppSink receives.
inline Texts TextsOf(const rocksdb_slice_t* fields, size_t count) {
  Texts texts;
  for (size_t i = 0; i < count; i += 2) {
    texts[{fields[i].data, fields[i].size}].assign(fields[i + 1].data,
                                                   fields[i + 1].size);
  }
  return texts;
}

// Collects the records that a function of the library sends.
struct Records : std::vector<Texts> {
  LissomCppSink sink() { return {this, Take}; }

 private:
  static bool Take(void* self, const rocksdb_slice_t* fields, size_t count) {
    return Guarded(false, [&] {
      static_cast<Records*>(self)->push_back(TextsOf(fields, count));
      return true;
    });
  }
};

}  // namespace ROCKSDB_NAMESPACE::lissom_c
