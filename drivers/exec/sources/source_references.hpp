// Finds the names in an adapter's source text that may refer to other files. It accepts any text,
// and may return names that refer to nothing.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockmark::exec {

// The contents of one-line string literals outside comment lines, and the names after //go:embed.
std::vector<std::string> string_literals(std::string_view source);

// The top-level modules that Python import statements name.
std::vector<std::string> python_imports(std::string_view source);

// Each identifier, and each dotted prefix of a qualified name with slashes: a.B gives a, a/B and B.
std::vector<std::string> java_names(std::string_view source);

// The words of a requirements.txt, without comments.
std::vector<std::string> requirement_words(std::string_view source);

// The words of a requirements.txt that may be local paths, without options, extras and "file:".
std::vector<std::string> requirement_paths(std::string_view source);

// The string literals of each line that mentions sys.path, joined with slashes.
std::vector<std::string> python_path_additions(std::string_view source);

// The first `name` in a package.json, pyproject.toml, setup.cfg or setup.py. May be empty.
std::string project_name(std::string_view source);

// The dependencies of a package.json by name, each with its local path or else an empty text.
std::vector<std::pair<std::string, std::string>> node_dependencies(std::string_view source);

// The patterns of the workspaces in a package.json.
std::vector<std::string> node_workspaces(std::string_view source);

// Pairs of an import path and a relative folder: the module of a go.mod, with the folder ".", and
// the modules that it replaces with local folders.
std::vector<std::pair<std::string, std::string>> go_modules(std::string_view source);

}  // namespace lockmark::exec
