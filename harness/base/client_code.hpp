// Identifies the code that an external client runs. Contains no time, and no path that depends on
// the location of a checkout.
#pragma once

#include <string>
#include <vector>

#include "harness/base/fields.hpp"

namespace lockmark {

struct code_part {
  std::string kind;     // "adapter", "source" or "dependency"
  std::string name;     // a path relative to the adapter's folder, or a library
  std::string version;  // of a dependency; may be empty
  std::string digest;   // 16 hexadecimal digits
  LOCKMARK_FIELDS(kind, name, or_null(version), digest)

  bool operator==(const code_part&) const = default;
};

struct client_code {
  std::string name;         // the client as the user selected it; not part of the fingerprint
  std::string fingerprint;  // 16 hexadecimal digits, over all parts
  std::vector<code_part> parts;
  // Why the parts may not cover all code. With any entry, the fingerprint is partial.
  std::vector<std::string> gaps;
  bool partial() const { return !gaps.empty(); }
  LOCKMARK_FIELDS(name, fingerprint, partial(), gaps, parts)
};

}  // namespace lockmark
