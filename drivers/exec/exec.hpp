// Locks of third-party clients, in their own languages: each instance is a child process that
// speaks the line protocol of docs/reference/adapter-protocol.md.
//
// `exec/lock` is the program named by the target; the others are real lock libraries behind the
// adapters in clients/.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "drivers/exec/sources/adapter_files.hpp"
#include "harness/api/driver.hpp"

namespace lockmark::exec {

std::vector<lock_kind> kinds();

// The features of one of these locks with options.kind set, which decides whether it has tokens.
features features_with_kind(const lock_kind& lock, std::string_view kind);

// The names of the real clients, without "exec/".
std::vector<std::string> shipped_clients();

}  // namespace lockmark::exec
