#include "benchmarks/compare/svg.h"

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

std::string Svg::Finish(double height, std::string_view style_sheet) const {
  SvgElement svg("svg");
  svg.Set("xmlns", "http://www.w3.org/2000/svg")
      .Set("class", "chart")
      .Set("viewBox", absl::StrCat("0 0 ", At(width_), " ", At(height)))
      .Set("role", "img")
      .Set("aria-label", title_);
  if (!style_sheet.empty()) {  // It stands alone, and needs a size.
    svg.Set("width", At(width_)).Set("height", At(height));
  }
  std::string text = svg.StartTag();
  if (!style_sheet.empty()) {
    absl::StrAppend(&text, "<style>", ToAbsl(style_sheet), "</style>\n");
  }
  return absl::StrCat(text, body_, "</svg>\n");
}

}  // namespace lissom::bench
