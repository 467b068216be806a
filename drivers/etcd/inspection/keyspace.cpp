#include "drivers/etcd/inspection/keyspace.hpp"

#include <fmt/format.h>

#include "harness/base/strings.hpp"

namespace lockmark::etcd {
namespace {

// Quotes text so that the shell passes it unchanged and etcdctl does not read it as an option.
std::string etcdctl_argument(std::string_view text) {
  constexpr std::string_view plain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:@";
  std::string word = text.starts_with('-') ? "-- " : "";
  return text.find_first_not_of(plain) == text.npos ? word.append(text) : word + shell_quoted(text);
}

}  // namespace

std::string root_prefix(std::string_view prefix) {
  return fmt::format("{}lockmark/", prefix);
}

std::string run_prefix(std::string_view prefix, std::string_view run) {
  return fmt::format("{}{}/", root_prefix(prefix), run);
}

std::vector<std::string> role_commands(std::string_view user, std::string_view prefix) {
  return {
      "etcdctl role add lockmark",
      fmt::format("etcdctl role grant-permission lockmark --prefix=true readwrite {}",
                  etcdctl_argument(root_prefix(prefix))),
      fmt::format("etcdctl user grant-role {} lockmark",
                  etcdctl_argument(user.empty() ? "lockmark" : user)),
  };
}

}  // namespace lockmark::etcd
