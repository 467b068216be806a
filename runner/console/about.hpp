// What this lockmark is made of, for `lockmark --version --verbose` and for whoever has to know it
// of what they install.
#pragma once

#include <string>

namespace lockmark::cli {

// For people and for those who must have the same build: "lockmark 0.1.0 (1a2b3c4)".
std::string build_text();

// Version, revision, compiler, and the libraries with their licences; without the last line break.
std::string about();

}  // namespace lockmark::cli
