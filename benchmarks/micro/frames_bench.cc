// The codec of frames beside zstd with a dictionary, on the entries of the
// machine's package index. Both get the same frames, samples and history.
// `share` is the compressed size for each byte, without the nine bytes of a
// zstd frame that a format of ours could leave out.
#include <benchmark/benchmark.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "src/demo/package_index.h"
#include "table/frames/common_phrases.h"
#include "table/frames/frame_decoder.h"
#include "table/frames/frame_encoder.h"
#include "util/memory/compression.h"

namespace lissom {
namespace {

constexpr size_t kFrameBytes = 1400;
constexpr size_t kSamples = 280;
constexpr size_t kFrames = 4000;

// Empty: there is no package index.
std::vector<std::string> ReadFrames() {
  std::vector<std::string> frames;
  const auto index = tools::PackageIndex::Read("");
  if (!index.ok()) return frames;
  std::string frame;
  for (const size_t i : (*index)->SortedOrder()) {
    const std::string_view entry = (*index)->records()[i].value;
    if (entry.size() > kMaxFrameBytes / 2) continue;
    frame += entry;
    if (frame.size() + entry.size() / 2 < kFrameBytes) continue;
    frames.push_back(frame);
    frame.clear();
    if (frames.size() == kFrames) return frames;
  }
  return {};
}

class Codecs {
 public:
  explicit Codecs(const std::vector<std::string>& frames) {
    const std::vector<std::string_view> samples(frames.begin(),
                                                frames.begin() + kSamples);
    const FrameDictionary ours =
        TrainFrameDictionary(samples, CommonPhrases(samples, kMaxHistoryBytes));
    encoder_ = std::make_unique<FrameEncoder>(ours);
    decoder_ = std::make_unique<FrameDecoder>(ours);
    std::string joined;
    std::vector<size_t> sizes;
    for (const std::string_view sample : samples) {
      joined += sample;
      sizes.push_back(sample.size());
    }
    const std::string theirs =
        TrainDictionary(1, kMaxHistoryBytes, ours.history, joined, sizes);
    compressor_ = CompressionDictionary::Create(1, theirs);
    decompressor_ = DecompressionDictionary::Create(theirs).value();
  }

  std::string_view Encode(bool zstd, std::string_view frame) {
    if (!zstd) return encoder_->Encode(frame);
    Compress(*compressor_, frame, &buffer_);
    return buffer_;
  }
  bool Decode(bool zstd, std::string_view in, size_t size, char* out) const {
    return zstd ? Decompress(in, size, out, decompressor_.get()).ok()
                : decoder_->Decode(in, size, size, out);
  }

 private:
  std::unique_ptr<FrameEncoder> encoder_;
  std::unique_ptr<FrameDecoder> decoder_;
  std::unique_ptr<CompressionDictionary> compressor_;
  std::unique_ptr<DecompressionDictionary> decompressor_;
  std::string buffer_;
};

void BM_Frames(benchmark::State& state) {
  static const std::vector<std::string> frames = ReadFrames();
  if (frames.empty()) return state.SkipWithError("no package index");
  const bool decompresses = state.range(0) != 0;
  const bool zstd = state.range(1) != 0;
  Codecs codecs(frames);
  std::string stored;
  std::vector<size_t> starts = {0};
  int64_t raw = 0;
  for (const std::string& frame : frames) {
    starts.push_back(stored.append(codecs.Encode(zstd, frame)).size());
    raw += static_cast<int64_t>(frame.size());
  }
  stored.append(FrameDecoder::kInputSlack, '\0');
  std::string out(kMaxFrameBytes + FrameDecoder::kOutputSlack, '\0');
  for ([[maybe_unused]] auto _ : state) {
    for (size_t i = 0; i < frames.size(); ++i) {
      const std::string_view in(&stored[starts[i]], starts[i + 1] - starts[i]);
      if (!decompresses) {
        benchmark::DoNotOptimize(codecs.Encode(zstd, frames[i]));
      } else if (!codecs.Decode(zstd, in, frames[i].size(), out.data())) {
        return state.SkipWithError("a frame does not decompress");
      }
    }
  }
  state.SetBytesProcessed(state.iterations() * raw);
  state.counters["share"] =
      static_cast<double>(starts.back() - (zstd ? 9 * frames.size() : 0)) /
      static_cast<double>(raw);
}
BENCHMARK(BM_Frames)
    ->ArgNames({"decompress", "zstd"})
    ->ArgsProduct({{1, 0}, {0, 1}})
    ->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace lissom

BENCHMARK_MAIN();
