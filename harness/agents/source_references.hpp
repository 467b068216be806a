// Finds the names in an adapter's source text that may refer to other files. It accepts any text,
// and may return names that refer to nothing.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockmark::agents {

// The contents of one-line string literals outside comment lines, and the names after //go:embed.
std::vector<std::string> string_literals(std::string_view source);

// The top-level modules that Python import statements name.
std::vector<std::string> python_imports(std::string_view source);

// Each identifier, and each dotted prefix of a qualified name with slashes: a.B gives a, a/B and B.
std::vector<std::string> java_names(std::string_view source);

// The words of a requirements.txt, without comments.
std::vector<std::string> requirement_words(std::string_view source);

// Pairs of an import path and a relative folder: the module of a go.mod, with the folder ".", and
// the modules that it replaces with local folders.
std::vector<std::pair<std::string, std::string>> go_modules(std::string_view source);

}  // namespace lockmark::agents
