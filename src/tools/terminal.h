// What our programs show people: readable numbers, a progress bar, a table. A
// bar appears only on a terminal; a file or a pipe gets plain lines.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_TERMINAL_H_
#define LISSOM_SRC_TOOLS_TERMINAL_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace lissom::tools {

// 1234567 as "1,234,567".
std::string WithCommas(uint64_t number);

// "0.52 s", or "3.1 ms" below a tenth of a second.
std::string HumanSeconds(double seconds);

// Prints a line in the form of Progress::Finish: "label     text".
void PrintFact(const std::string& label, const std::string& text,
               std::FILE* to = stdout);

// Measures one step and shows how much of it is done: as a bar, or as a text of
// the caller's if the total is not known.
//
//   Progress progress("load", records.size());
//   for (...) { ...; progress.Add(); }
//   progress.Finish("records");   // load   63,666 records in 0.52 s, ...
class Progress {
 public:
  // `total` is 0 if it is unknown. Then nothing is shown unless SetText is
  // called. `to` is stdout or stderr.
  Progress(std::string label, uint64_t total, std::FILE* to = stdout);
  ~Progress();  // Clears an unfinished bar, so that an error stands alone.
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  // Cheap: looks at the clock once in 512 calls.
  void Add(uint64_t count = 1) {
    done_ += count;
    if ((++calls_ & 511) == 0) Draw();
  }

  // The same for steps that are seldom or slow: looks at the clock every time.
  void MoveTo(uint64_t done) {
    done_ = done;
    Draw();
  }

  // Shown instead of a bar, behind the label and the seconds: "12,000 records".
  // Called while this object lives, at most 20 times a second.
  void SetText(std::function<std::string()> text) { text_ = std::move(text); }

  bool terminal() const { return terminal_; }

  // Removes the bar, for a line of text; the next Draw shows it again.
  void Erase();

  // Replaces the bar by one line that says what was done and how fast.
  void Finish(const std::string& noun);

  uint64_t done() const { return done_; }
  double seconds() const;  // Since construction, or until Finish.

 private:
  using TimePoint = std::chrono::steady_clock::time_point;

  void Draw();
  std::string Bar() const;

  const std::string label_;
  const uint64_t total_;
  std::FILE* const to_;
  const bool terminal_;
  const TimePoint start_;
  TimePoint drawn_;
  TimePoint end_;
  uint64_t done_ = 0;
  uint64_t calls_ = 0;
  bool bar_shown_ = false;
  bool finished_ = false;
  std::function<std::string()> text_;
};

// Rows of cells in a box. The first column is flush left, the others right.
class Table {
 public:
  explicit Table(std::vector<std::string> header);

  // Requires: as many cells as the header has.
  void AddRow(std::vector<std::string> cells);
  void AddLine();  // A rule between rows.

  std::string ToString() const;

 private:
  std::vector<std::vector<std::string>> rows_;  // An empty row is a rule.
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_TERMINAL_H_
