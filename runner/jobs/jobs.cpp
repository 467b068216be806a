#include "runner/jobs/jobs.hpp"

#include <fmt/core.h>

#include <filesystem>

#include "harness/base/errors.hpp"
#include "harness/base/files.hpp"
#include "harness/base/strings.hpp"
#include "workloads/jobs.hpp"

namespace lockmark::cli {

named_job find_job(const std::string& path_or_name, const std::vector<std::string>& assignments) {
  const job_text found = find_job_text(path_or_name);
  return {found.name, config::parse_job(found.yaml, found.file, assignments)};
}

job_text find_job_text(const std::string& name) {
  const std::filesystem::path path(name);
  if (std::filesystem::is_regular_file(path)) {
    return {path.stem().string(), name, config::read_job_file(name)};
  }
  auto shipped = workloads::shipped_jobs().find(name);
  if (shipped == workloads::shipped_jobs().end())
    shipped = workloads::shipped_jobs().find("faults/" + name);
  if (shipped == workloads::shipped_jobs().end()) {
    throw usage_error("job \"{}\" is neither a file nor a built-in job; the built-in jobs are {}",
                      name, shipped_job_names());
  }
  return {name, name + ".yaml", std::string(shipped->second), true};
}

bool names_a_job(const std::string& word) {
  return has_file(word) || workloads::shipped_jobs().contains(word) ||
         workloads::shipped_jobs().contains("faults/" + word) || word.ends_with(".yaml");
}

std::string idea_of(const std::string& yaml) {
  std::string_view content = yaml;
  take_prefix(content, "\xef\xbb\xbf");
  std::string text;
  for (const std::string_view line : split(content, content.contains('\n') ? '\n' : '\r')) {
    if (text.empty() && (trimmed(line).empty() || trimmed(line) == "---")) continue;
    if (!line.starts_with("# ")) break;
    text += fmt::format("{}{}", text.empty() ? "" : " ", trimmed(line.substr(2)));
    const auto end = text.find_first_of("?.");
    if (end != text.npos) return text.substr(0, end + 1);
  }
  return text;
}

std::string shipped_job_names() {
  std::string all;
  for (const auto& [name, text] : workloads::shipped_jobs()) {
    if (name.find('/') != std::string::npos) continue;  // the jobs of `lockmark faults`
    all += (all.empty() ? "" : ", ") + name;
  }
  return fmt::format("{}, and faults/NAME for each scenario of lockmark faults", all);
}

}  // namespace lockmark::cli
