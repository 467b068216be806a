// tcp:// targets, whose protocol only the user's own client knows.
#pragma once

#include <string>
#include <string_view>

#include "runner/jobs/options.hpp"

namespace lockmark::cli {

inline constexpr std::string_view any_server_form = "tcp";

// For the user's own client, a target stays as it is. For other locks, tcp:// with a backend's
// usual port is a connection string of that backend, and this returns its URL and prints a note.
std::string target_for(const std::string& given, bool is_own_client);

bool is_own_client(std::string_view lock);
// For commands that take several locks: whether they name at least one, and no other kind.
bool has_only_own_clients(const command_options& given);

// Throws the usage_error for a tcp:// target without the user's own client. `lock` is what was
// asked for instead, if anything.
[[noreturn]] void refuse_any_server(std::string_view lock = {});

}  // namespace lockmark::cli
