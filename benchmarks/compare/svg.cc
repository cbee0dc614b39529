#include "benchmarks/compare/svg.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "src/tools/markup.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

using tools::SvgElement;

// A tenth of a pixel is enough, and keeps the page small.
std::string At(double value) { return tools::SvgNumber(value, 1); }

}  // namespace

Svg::Svg(double width, std::string_view title) : width_(width), title_(title) {}

void Svg::Rect(double x, double y, double width, double height,
               std::string_view style) {
  body_ += SvgElement("rect")
               .Set("x", At(x))
               .Set("y", At(y))
               .Set("width", At(width))
               .Set("height", At(height))
               .Set("class", style)
               .Empty();
}

void Svg::Segment(double x1, double y1, double x2, double y2,
                  std::string_view style) {
  body_ += SvgElement("line")
               .Set("x1", At(x1))
               .Set("y1", At(y1))
               .Set("x2", At(x2))
               .Set("y2", At(y2))
               .Set("class", style)
               .Empty();
}

void Svg::Path(const std::vector<std::pair<double, double>>& points,
               std::string_view style) {
  std::string list;
  for (const auto& [x, y] : points)
    absl::StrAppend(&list, At(x), ",", At(y), " ");
  body_ +=
      SvgElement("polyline").Set("class", style).Set("points", list).Empty();
}

void Svg::Dot(double x, double y, std::string_view style) {
  body_ += SvgElement("circle")
               .Set("cx", At(x))
               .Set("cy", At(y))
               .Set("r", "3")
               .Set("class", style)
               .Empty();
}

void Svg::Text(double x, double y, std::string_view text, Anchor anchor,
               std::string_view style) {
  constexpr std::string_view kAnchors[] = {"start", "middle", "end"};
  SvgElement element("text");
  element.Set("x", At(x))
      .Set("y", At(y))
      .Set("text-anchor", kAnchors[static_cast<int>(anchor)]);
  if (!style.empty()) element.Set("class", style);
  body_ += element.Around(tools::EscapeMarkup(text));
}

double Svg::Paragraph(double y, std::string_view text) {
  constexpr double kCharacter = 6.5;  // The mean width in a wide font.
  constexpr double kLine = 16;
  const auto max_size = static_cast<size_t>(width_ / kCharacter);
  while (!text.empty()) {
    const size_t end = text.size() <= max_size
                           ? text.size()
                           : std::min(text.rfind(' ', max_size), text.size());
    y += kLine;
    Text(0, y - 4, text.substr(0, end), Anchor::kStart, "dim");
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return y;
}

std::string Svg::Finish(double height, std::string_view style_sheet) const {
  const bool alone = !style_sheet.empty();
  const double margin = alone ? 12 : 0;
  const double left = 0 - margin;
  const double width = width_ + 2 * margin;
  height += 2 * margin;
  SvgElement svg("svg");
  svg.Set("xmlns", "http://www.w3.org/2000/svg")
      .Set("class", "chart")
      .Set("viewBox", absl::StrCat(At(left), " ", At(left), " ", At(width), " ",
                                   At(height)))
      .Set("role", "img")
      .Set("aria-label", title_);
  if (!alone) return absl::StrCat(svg.StartTag(), body_, "</svg>\n");
  // A page shrinks it to fit a phone, but does not enlarge it for a desktop.
  constexpr double kZoom = 1.25;
  svg.Set("width", At(kZoom * width)).Set("height", At(kZoom * height));
  // The theme of a page need not be the reader's, so it has its own background.
  Svg paper(width, "");
  paper.Rect(left + 0.5, left + 0.5, width - 1, height - 1, "paper");
  return absl::StrCat(svg.StartTag(), "<style>", ToAbsl(style_sheet),
                      "</style>\n", paper.body_, body_, "</svg>\n");
}

}  // namespace lissom::bench
