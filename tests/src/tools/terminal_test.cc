#include "src/tools/terminal.h"

#include <pty.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstdio>
#include <string>

#include "gtest/gtest.h"

namespace lissom::tools::terminal_test {
namespace {

TEST(Terminal, NumbersHaveCommas) {
  EXPECT_EQ(WithCommas(0), "0");
  EXPECT_EQ(WithCommas(999), "999");
  EXPECT_EQ(WithCommas(1000), "1,000");
  EXPECT_EQ(WithCommas(123456), "123,456");
  EXPECT_EQ(WithCommas(18446744073709551615u), "18,446,744,073,709,551,615");
}

TEST(Terminal, SecondsHaveTheirUnit) {
  EXPECT_EQ(HumanSeconds(0.0125), "12.5 ms");
  EXPECT_EQ(HumanSeconds(1.5), "1.50 s");
}

TEST(Table, TheFirstColumnIsFlushLeftTheOthersRight) {
  Table table({"step", "n"});
  table.AddRow({"load", "1,000"});
  table.AddLine();
  table.AddRow({"x", "7"});
  EXPECT_EQ(table.ToString(),
            "┌──────┬───────┐\n"
            "│ step │     n │\n"
            "├──────┼───────┤\n"
            "│ load │ 1,000 │\n"
            "├──────┼───────┤\n"
            "│ x    │     7 │\n"
            "└──────┴───────┘\n");
}

TEST(Progress, CountsAndStopsItsClock) {
  Progress progress("step", 3);
  progress.Add();
  progress.Add(2);
  progress.Finish("things");
  const double seconds = progress.seconds();
  EXPECT_EQ(progress.done(), 3u);
  EXPECT_EQ(progress.seconds(), seconds);
}

// What `show` prints at a terminal.
template <typename Show>
std::string AtTerminal(Show show) {
  int master = -1;
  int slave = -1;
  EXPECT_EQ(::openpty(&master, &slave, nullptr, nullptr, nullptr), 0);
  std::FILE* const terminal = ::fdopen(slave, "w");
  show(terminal);
  std::fputc('\n', terminal);
  std::fflush(terminal);
  std::string text;
  while (text.empty() || text.back() != '\n') {
    std::array<char, 1024> buffer;
    const ssize_t count = ::read(master, buffer.data(), buffer.size());
    if (count <= 0) break;
    text.append(buffer.data(), static_cast<size_t>(count));
  }
  std::fclose(terminal);
  ::close(master);
  return text;
}

// Moves on until the bar has been drawn: it is at most 20 times a second.
void MoveUntilDrawn(Progress& progress, uint64_t done) {
  while (progress.seconds() < 0.06) {
  }
  progress.MoveTo(done);
}

TEST(Progress, DrawsABarOrTheTextOfItsCaller) {
  const std::string bar = AtTerminal([](std::FILE* terminal) {
    Progress progress("step", 4, terminal);
    MoveUntilDrawn(progress, 1);
  });
  EXPECT_NE(bar.find("████████░░░░"), std::string::npos) << bar;
  EXPECT_NE(bar.find(" 25 %"), std::string::npos) << bar;
  const std::string text = AtTerminal([](std::FILE* terminal) {
    Progress progress("step", 0, terminal);
    progress.SetText([&progress] { return WithCommas(progress.done()); });
    MoveUntilDrawn(progress, 1234);
  });
  EXPECT_NE(text.find("0 s  1,234"), std::string::npos) << text;
}

TEST(Table, AlignsByColumnsAndNotByBytes) {
  Table table({"größe"});
  table.AddRow({"日本"});
  EXPECT_EQ(table.ToString(),
            "┌───────┐\n"
            "│ größe │\n"
            "├───────┤\n"
            "│ 日本  │\n"
            "└───────┘\n");
}

}  // namespace
}  // namespace lissom::tools::terminal_test
