#include "src/tools/terminal.h"

#include <unistd.h>

#include <algorithm>
#include <clocale>
#include <cstdio>
#include <cwchar>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace lissom::tools {
namespace {

constexpr int kBarWidth = 32;
constexpr int kLabelWidth = 26;

// How many columns of a terminal UTF-8 text takes, whatever locale the user
// has.
size_t ColumnsOf(const std::string& text) {
  static auto* const utf8 = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  auto* const before = ::uselocale(utf8);  // Null changes nothing.
  size_t columns = 0;
  for (size_t i = 0; i < text.size();) {
    uint32_t code = static_cast<uint8_t>(text[i++]);
    code &= code >= 0xF0   ? 0x07u
            : code >= 0xE0 ? 0x0Fu
            : code >= 0xC0 ? 0x1Fu
                           : 0x7Fu;
    for (; i < text.size() && (text[i] & 0xC0) == 0x80; ++i) {
      code = code << 6 | (static_cast<uint8_t>(text[i]) & 0x3Fu);
    }
    const int width = ::wcwidth(static_cast<wchar_t>(code));
    columns += width < 0 ? 1 : static_cast<size_t>(width);
  }
  ::uselocale(before);
  return columns;
}

// One horizontal rule: corners and crossings around cells of these widths.
std::string Rule(const std::vector<size_t>& widths, const char* left,
                 const char* cross, const char* right) {
  std::string line = left;
  for (size_t column = 0; column < widths.size(); ++column) {
    if (column > 0) line += cross;
    for (size_t i = 0; i < widths[column] + 2; ++i) line += "─";
  }
  return line + right + "\n";
}

std::string Row(const std::vector<size_t>& widths,
                const std::vector<std::string>& cells) {
  std::string line = "│";
  for (size_t column = 0; column < cells.size(); ++column) {
    const std::string pad(widths[column] - ColumnsOf(cells[column]), ' ');
    const bool left = column == 0;
    absl::StrAppend(&line, " ", left ? cells[column] : pad,
                    left ? pad : cells[column], " │");
  }
  return line + "\n";
}

}  // namespace

std::string WithCommas(uint64_t number) {
  std::string digits = std::to_string(number);
  for (int at = static_cast<int>(digits.size()) - 3; at > 0; at -= 3) {
    digits.insert(static_cast<size_t>(at), ",");
  }
  return digits;
}

std::string HumanSeconds(double seconds) {
  if (seconds < 0.1) return absl::StrFormat("%.1f ms", seconds * 1e3);
  return absl::StrFormat("%.2f s", seconds);
}

void PrintFact(const std::string& label, const std::string& text,
               std::FILE* to) {
  std::fprintf(to, "%-*s %s\n", kLabelWidth, label.c_str(), text.c_str());
  std::fflush(to);
}

Progress::Progress(std::string label, uint64_t total, std::FILE* to)
    : label_(std::move(label)),
      total_(total),
      to_(to),
      terminal_(isatty(fileno(to)) == 1),
      start_(std::chrono::steady_clock::now()),
      drawn_(start_) {}

Progress::~Progress() { Erase(); }

void Progress::Erase() {
  if (!bar_shown_) return;
  std::fputs("\r\033[K", to_);
  std::fflush(to_);
  bar_shown_ = false;
}

void Progress::Draw() {
  if (!terminal_ || (total_ == 0 && !text_)) return;
  const TimePoint now = std::chrono::steady_clock::now();
  if (now - drawn_ < std::chrono::milliseconds(50)) return;
  drawn_ = now;
  bar_shown_ = true;
  const std::string shown =
      text_ ? absl::StrFormat("%.0f s  %s", seconds(), text_()) : Bar();
  std::fprintf(to_, "\r%-*s %s\033[K", kLabelWidth, label_.c_str(),
               shown.c_str());
  std::fflush(to_);
}

std::string Progress::Bar() const {
  const uint64_t part = std::min(done_, total_);
  const int filled = static_cast<int>(part * kBarWidth / total_);
  std::string bar;
  for (int i = 0; i < kBarWidth; ++i) bar += i < filled ? "█" : "░";
  return absl::StrFormat("%s %3d %%", bar, part * 100 / total_);
}

double Progress::seconds() const {
  const TimePoint until = finished_ ? end_ : std::chrono::steady_clock::now();
  return std::chrono::duration<double>(until - start_).count();
}

void Progress::Finish(const std::string& noun) {
  end_ = std::chrono::steady_clock::now();
  finished_ = true;
  Erase();
  const double rate = static_cast<double>(done_) / std::max(seconds(), 1e-9);
  PrintFact(label_,
            absl::StrCat(
                WithCommas(done_), " ", noun, " in ", HumanSeconds(seconds()),
                ", ", WithCommas(static_cast<uint64_t>(rate)), " per second"),
            to_);
}

Table::Table(std::vector<std::string> header) {
  rows_.push_back(std::move(header));
  AddLine();
}

void Table::AddRow(std::vector<std::string> cells) {
  rows_.push_back(std::move(cells));
}

void Table::AddLine() { rows_.emplace_back(); }

std::string Table::ToString() const {
  std::vector<size_t> widths(rows_.front().size());
  for (const std::vector<std::string>& row : rows_) {
    for (size_t i = 0; i < row.size(); ++i) {
      widths[i] = std::max(widths[i], ColumnsOf(row[i]));
    }
  }
  std::string box = Rule(widths, "┌", "┬", "┐");
  for (const std::vector<std::string>& row : rows_) {
    box += row.empty() ? Rule(widths, "├", "┼", "┤") : Row(widths, row);
  }
  return box + Rule(widths, "└", "┴", "┘");
}

}  // namespace lissom::tools
