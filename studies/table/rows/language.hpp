// The languages of the comparison table. Everything is written in English; the table is translated
// to Chinese, because many people who choose among these locks read it.
//
// Names of locks, clients and options stay as they are: people search for them.
#pragma once

#include <string>
#include <string_view>

#include "harness/base/messages/messages.hpp"
#include "harness/output/text/wrap.hpp"

namespace lockmark::report {

// A heading, a state or a legend in `to`. Text without a translation stays English.
std::string translated(std::string_view english, language to);

inline const char* semicolon(language in) {
  return in == language::chinese ? "；" : "; ";
}

// Between the names in a list.
inline const char* list_comma(language in) {
  return in == language::chinese ? "、" : ", ";
}

}  // namespace lockmark::report
