// DictionaryChooser says with which dictionary the next values of a table are
// compressed. It keeps one while that suits them, goes to another known one if
// that is clearly better, and from time to time trains a new one. That must be
// clearly better, too: each change makes compactions compress values again.
// Between the two encodings, FixedStepsPay decides.
//
// Threads: thread-compatible. Several may share their arguments.
#ifndef LISSOM_TABLE_PACKED_DICTIONARY_CHOOSER_H_
#define LISSOM_TABLE_PACKED_DICTIONARY_CHOOSER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "table/frames/frame_encoder.h"
#include "table/packed/known_dictionaries.h"
#include "table/packed/table_dictionaries.h"

namespace lissom {

class DictionaryChooser {
 public:
  // Each has 1 to kMaxFrameBytes bytes, and there is at least one.
  using Values = std::span<const ValueSample>;

  // Both outlive it. Requires: packing.known is not null.
  DictionaryChooser(const Packing& packing, TableDictionaries& of_table)
      : packing_(packing), of_table_(of_table) {}

  // Chooses for the first values of a table, which may be many.
  void Begin(Values values);
  // Chooses for the values of the next block.
  void Next(Values values);
  // Says what the dictionary has made of them.
  void NoteResult(size_t raw_bytes, size_t stored_bytes);

  // It is one of the table's. Null: there is none.
  const ValueDictionary* dictionary() const {
    return current_.dictionary.get();
  }
  FrameEncoder& encoder() { return EncoderOf(current_.dictionary); }
  // Valid until the next call of any function.
  FrameEncoder& EncoderOf(const SharedDictionary& dictionary);

 private:
  using Known = KnownDictionaries::Known;

  bool IsUnlike(double share) const;
  void ChooseKnown(Values values);
  bool TakeUp(const Known& known, size_t limit);
  void Collect(Values values);
  struct Trained {
    FrameDictionary dictionary;
    std::unique_ptr<FrameEncoder> encoder = nullptr;  // Null: it has failed.
    double share = 1;  // What is left of the values of the trial.
  };
  Trained TrainOn(Values values, size_t parts, Values trial) const;
  Trained WithWideOrigins(Trained narrow, Values neighbours) const;
  void Train();

  const Packing& packing_;
  TableDictionaries& of_table_;
  Known current_;
  std::vector<std::pair<SharedDictionary, std::unique_ptr<FrameEncoder>>>
      encoders_;
  double share_ = 1;              // What is left of the last few blocks.
  uint64_t unlike_in_a_row_ = 0;  // Blocks.
  uint64_t blocks_ = 0;
  uint64_t uncounted_bytes_ = 0;  // For IsTimeToTrain.
  // Keys and values for the next training. Empty: none is due.
  std::vector<std::pair<std::string, std::string>> samples_;
  size_t sample_bytes_ = 0;  // Of these values.
};

}  // namespace lissom

#endif  // LISSOM_TABLE_PACKED_DICTIONARY_CHOOSER_H_
