// Numbers as text for people: short, and with a unit.
#pragma once

#include <cstdint>
#include <string>

namespace lockmark {

// A printed number. The unit is separate, so that a range such as "3.1–12.0 ms" can omit the first.
struct numeral {
  std::string digits;     // empty if the text does not start with a number
  std::string unit{};     // the rest, with its leading space
  bool is_bound = false;  // `digits` starts with "<" or ">"

  std::string text() const { return digits + unit; }
};

// "853 ns", "12.3 us", "1.2 ms", "1.0 s": three digits, and from 100 on no decimals.
numeral duration_numeral(std::int64_t ns);
// "0.3 ms", "45 ms", "1.0 s".
numeral rough_duration_numeral(double ns);
// "1,234", "56.7", "0.123".
numeral rate_numeral(double per_s);
// "99.98 %"; only exactly 0 and 1 are shown as "0 %" and "100 %".
numeral share_numeral(double share);
// "0.0123 %", "99.9 %": three significant digits. A share below 1 is never shown as 100 %.
numeral coverage_numeral(double share);

}  // namespace lockmark
