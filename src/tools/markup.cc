#include "src/tools/markup.h"

#include "absl/strings/str_format.h"

namespace lissom::tools {

std::string SvgNumber(double value, int max_decimals) {
  std::string text = absl::StrFormat("%.*f", max_decimals, value);
  while (text.back() == '0') text.pop_back();
  if (text.back() == '.') text.pop_back();
  return text == "-0" ? "0" : text;
}

SvgElement::SvgElement(std::string_view name) : name_(name) {}

SvgElement& SvgElement::Set(std::string_view attribute,
                            std::string_view value) {
  attributes_ += ' ';
  attributes_ += attribute;
  attributes_ += "=\"" + EscapeMarkup(value) + '"';
  return *this;
}

std::string SvgElement::Empty() const {
  return "<" + name_ + attributes_ + "/>\n";
}

std::string SvgElement::Around(std::string_view markup) const {
  return "<" + name_ + attributes_ + ">" + std::string(markup) + "</" + name_ +
         ">\n";
}

std::string SvgElement::StartTag() const {
  return "<" + name_ + attributes_ + ">\n";
}

}  // namespace lissom::tools
