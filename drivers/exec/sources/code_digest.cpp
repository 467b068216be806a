#include "drivers/exec/sources/code_digest.hpp"

#include <fmt/format.h>

#include <system_error>
#include <vector>

#include "drivers/exec/sources/library_files.hpp"
#include "drivers/exec/sources/sha256.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/redact.hpp"

namespace lockmark::exec {
namespace {

using std::filesystem::path;

constexpr std::uintmax_t max_hashed_bytes = std::uintmax_t{1} << 30U;
constexpr std::size_t max_parts_of_a_kind = 200;

std::string short_digest(const std::string& text) {
  constexpr std::size_t digits = 16;
  return sha256_of_text(text).substr(0, digits);
}

path real_path(const path& file) {
  std::error_code unknown;
  return std::filesystem::canonical(file, unknown);
}

// The digest of a short password could be reversed.
bool may_hold_a_secret(const path& file) {
  const path type = file.extension();
  return (type.empty() || type == ".txt") && names_a_secret(file.stem().string());
}

// The name of an adapter's own file does not affect what it does.
std::string hashed_line(const code_part& part) {
  return fmt::format("{}\t{}\t{}\n", part.kind, part.kind == "adapter" ? "" : part.name,
                     part.digest);
}

// Keeps run.json small by making one part of the last ones of each kind.
std::vector<code_part> folded(const std::vector<code_part>& all) {
  std::vector<code_part> kept;
  std::size_t of_kind = 0;
  for (const code_part& part : all) {
    if (kept.empty() || kept.back().kind != part.kind) of_kind = 0;
    if (++of_kind <= max_parts_of_a_kind) {
      kept.push_back(part);
      continue;
    }
    if (of_kind == max_parts_of_a_kind + 1) kept.push_back({part.kind, "(all others)", "", ""});
    kept.back().digest = short_digest(kept.back().digest + hashed_line(part));
  }
  return kept;
}

}  // namespace

std::string client_snapshot::changed_file() const {
  for (const auto& [file, digest] : files) {
    if (!has_file(file) || sha256_of_file(file) != digest) return file.filename();
  }
  return "";
}

std::string code_digest::digest_of(const path& file) {
  if (const auto known = files_.find(file); known != files_.end()) return known->second;
  std::error_code unreadable;
  const std::uintmax_t size = std::filesystem::file_size(file, unreadable);
  if (!unreadable && size > max_hashed_bytes - bytes_) {
    add_gap("the files exceed 1 GiB, so only the size of some is covered");
    return std::to_string(size);
  }
  std::string digest = unreadable ? "" : sha256_of_file(file);
  if (digest.empty()) {
    add_gap(fmt::format("{} cannot be read", file.filename().string()));
    return digest;
  }
  bytes_ += size;
  return files_[file] = digest;
}

void code_digest::add(const local_sources& sources) {
  const path& adapter = sources.files.front();
  for (const path& file : sources.files) {
    if (file != adapter && (is_output_file(file) || may_hold_a_secret(file))) continue;
    const std::string name = file.lexically_relative(adapter.parent_path());
    parts_[{file == adapter ? "adapter" : "source", name}].contents.insert(digest_of(file));
    sources_.insert(real_path(file));
  }
  gaps_.insert(sources.gaps.begin(), sources.gaps.end());
}

void code_digest::add(const dependency_list& list) {
  for (const listed_dependency& dependency : list.dependencies) add_dependency(dependency);
  gaps_.insert(list.gaps.begin(), list.gaps.end());
}

// The version stands for native code, which differs between platforms and between builds.
void code_digest::add_dependency(const listed_dependency& dependency) {
  std::set<std::string> contents;
  bool needs_version = dependency.paths.empty();
  for (const std::string& place : dependency.paths) {
    const bool is_folder = is_existing_folder(place);
    const library_listing listing =
        is_folder ? library_files(place) : library_listing{.files = {path(place)}};
    if (!listing.is_complete) add_gap(fmt::format("{} is too large to search", dependency.name));
    for (const path& file : listing.files) {
      const bool is_native = file.extension() == ".so" || file.extension() == ".node";
      if (is_native && !dependency.version.empty()) {
        needs_version = true;
      } else if (!sources_.contains(real_path(file))) {
        const path name = is_folder ? file.lexically_relative(place) : file.filename();
        contents.insert(fmt::format("{}\t{}", name.string(), digest_of(file)));
      }
    }
  }
  if (needs_version && !dependency.version.empty()) contents.insert(dependency.version);
  if (contents.empty()) return;
  entry& part = parts_[{"dependency", dependency.name}];
  part.contents.merge(contents);
  if (!dependency.version.empty()) part.versions.insert(dependency.version);
}

client_snapshot code_digest::finish(std::string name) const {
  std::vector<code_part> parts;
  parts.reserve(parts_.size());
  std::string lines;
  for (const auto& [key, part] : parts_) {
    parts.push_back({.kind = key.first,
                     .name = key.second,
                     .version = joined(part.versions),
                     .digest = short_digest(joined(part.contents, {}, "\n"))});
    lines += hashed_line(parts.back());
  }
  return {.code = {.name = std::move(name),
                   .fingerprint = short_digest(lines),
                   .parts = folded(parts),
                   .gaps = {gaps_.begin(), gaps_.end()}},
          .files = files_};
}

}  // namespace lockmark::exec
