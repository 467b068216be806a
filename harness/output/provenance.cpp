#include "harness/output/provenance.hpp"

#include <fmt/core.h>

#include <set>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_report.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::report {
namespace {

std::string known_text(const std::string& text) {
  return text == "unknown" ? "" : text;
}

std::string cpu_of(const stored::provenance_section::host_section& host) {
  std::string model = known_text(host.cpu_model);
  if (host.cores == 0) return model;
  const std::string count = counted(host.cores, "core");
  return model.empty() ? count : fmt::format("{} ({})", model, count);
}

// Independent servers are numbered, as in "server.2.version".
std::string server_versions(const stored::named<std::string>& facts,
                            const std::string& default_product) {
  constexpr std::string_view suffix = ".version";
  std::vector<std::string> all;
  for (const auto& [key, value] : facts) {
    if (!key.starts_with("server.") || !key.ends_with(suffix)) continue;
    std::string version = known_text(value);
    if (version.empty()) continue;
    version.erase(std::min({version.find("-MariaDB"), version.find(" ("), version.size()}));
    const std::string server = key.substr(0, key.size() - suffix.size());
    std::string product = known_text(stored::value_named(facts, server + ".name"));
    if (product.empty()) product = known_text(stored::value_named(facts, server + ".flavour"));
    if (product.empty()) product = default_product;
    all.push_back(product.empty() ? version : product + " " + version);
  }
  return joined(distinct(all));
}

}  // namespace

provenance provenance_of_section(const stored::provenance_section& section,
                                 const std::string& default_product) {
  return {.cpu = cpu_of(section.host),
          .server_version = server_versions(section.server, default_product),
          .client_version = known_text(stored::value_named(section.server, "client.version")),
          .lockmark_version = known_text(section.lockmark_version)};
}

provenance provenance_of_run(const stored::run_record& run) {
  const std::string topology = known_text(run.run.topology);
  provenance p =
      provenance_of_section(run.provenance, topology.substr(0, topology.find_first_of("-?")));
  // The rows of a job that writes may be on a server of their own.
  const std::string database =
      server_versions(run.writes.server, run.writes.target.substr(0, run.writes.target.find(':')));
  if (p.server_version.find(database) == std::string::npos)
    p.server_version += (p.server_version.empty() ? "" : ", ") + database;
  p.started_utc = run.run.started_utc;
  p.relayed = std::ranges::any_of(run.hosts, &stored::run_record::load_host::relayed);
  return p;
}

std::string reimplementation_note(const stored::run_record& run) {
  const std::string& library = run.run.reimplements;
  return library.empty() ? "" : text_of(msg<"lock_reimplemented">(run.run.lock, library));
}

provenance combined(const std::vector<provenance>& all) {
  const auto values = [&all](std::string provenance::* member) {
    std::vector<std::string> found = distinct(all, member);
    std::erase(found, "");
    std::ranges::sort(found);
    return found;
  };
  std::set<std::string> servers;
  for (const std::string& list : values(&provenance::server_version)) {
    for (const std::string_view one : split(list, ','))
      servers.emplace(one.substr(one.starts_with(' ') ? 1 : 0));
  }
  const std::vector<std::string> dates = values(&provenance::started_utc);
  return {dates.empty() ? "" : dates.front(),
          joined(values(&provenance::cpu)),
          joined(servers),
          joined(values(&provenance::client_version)),
          joined(values(&provenance::lockmark_version)),
          std::ranges::any_of(all, &provenance::relayed)};
}

std::vector<std::string> provenance_lines(const provenance& p, language in) {
  std::vector<std::string> lines;
  const auto add = [&](std::initializer_list<std::pair<pattern<arg::text>, std::string>> facts) {
    std::vector<std::string> parts;
    for (const auto& [fact, value] : facts) {
      if (!value.empty()) parts.push_back(text_of(fact(value), in));
    }
    if (!parts.empty()) lines.push_back(joined(parts, {}, in == language::chinese ? "；" : "; "));
  };
  add({{msg<"origin_date">, p.started_utc.substr(0, p.started_utc.find('T'))},
       {msg<"origin_cpu">, p.cpu},
       {msg<"origin_lockmark">, p.lockmark_version}});
  // An in-memory lock has no server, and an external client may not report a version.
  const bool lacks_server = p.server_version.empty() && !lines.empty();
  add({{msg<"origin_servers">, lacks_server ? text_of(msg<"origin_none">(), in) : p.server_version},
       {msg<"origin_clients">, p.client_version}});
  if (p.relayed) lines.push_back(text_of(msg<"origin_relayed">(), in));
  return lines;
}

record provenance_fields(const provenance& p) {
  return {{"started_utc", text_or_null(p.started_utc)},
          {"cpu", text_or_null(p.cpu)},
          {"server_version", text_or_null(p.server_version)},
          {"client_version", text_or_null(p.client_version)},
          {"lockmark_version", text_or_null(p.lockmark_version)}};
}

void add_provenance(const provenance& p, test_case& to) {
  to.started_utc = p.started_utc;
  for (const auto& [name, value] : provenance_fields(p)) {
    if (value.is_string()) to.properties.emplace_back(name, value.get<std::string>());
  }
}

}  // namespace lockmark::report
