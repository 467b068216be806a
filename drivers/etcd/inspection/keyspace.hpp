// The keys that lockmark uses in etcd, and the role that gives access to them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace lockmark::etcd {

// "<prefix>lockmark/"
std::string root_prefix(std::string_view prefix);

// "<prefix>lockmark/<run>/"
std::string run_prefix(std::string_view prefix, std::string_view run);

// Shell commands that let an existing user run any lock. An empty `user` means "lockmark".
std::vector<std::string> role_commands(std::string_view user, std::string_view prefix);

}  // namespace lockmark::etcd
