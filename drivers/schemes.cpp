// Every form of a target that lockmark knows.
#include <algorithm>
#include <vector>

#include "drivers/backends.hpp"
#include "harness/job/target/scheme.hpp"

namespace lockmark::config {
namespace {

constexpr std::array within_reach{
    scheme{.name = "memory", .form = target_form::bare, .usage = "memory:", .topology = "memory"},
    scheme{.name = "local", .form = target_form::name, .usage = "local:NAME"},
    scheme{.name = "exec",
           .form = target_form::command,
           .usage = "exec:COMMAND, such as exec:python3 my_lock.py",
           .topology = "exec"},
};

// A server whose protocol only an external client knows.
constexpr scheme any_server{.name = "tcp",
                            .many_hosts = true,
                            .path = path_rule::any,
                            .usage = "tcp://[user:password@]host:port[,host:port][/path]",
                            .topology = "tcp"};

std::vector<scheme> collected() {
  std::vector<scheme> all;
  const auto add = [&all](const auto& some) { all.insert(all.end(), some.begin(), some.end()); };
  for (const auto& some : backends::each<&backend::schemes>) add(some);
  all.push_back(any_server);
  add(within_reach);
  return all;
}

}  // namespace

std::span<const scheme> schemes() {
  static const std::vector<scheme> all = collected();
  return all;
}

const scheme* find_scheme(std::string_view name) {
  const auto all = schemes();
  const auto at = std::ranges::find(all, name, &scheme::name);
  return at == all.end() ? nullptr : &*at;
}

}  // namespace lockmark::config
