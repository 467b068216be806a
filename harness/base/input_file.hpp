// Size limits of the files that lockmark reads, and reading within them.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

namespace lockmark {

// Jobs, targets files, invitations and identities.
inline constexpr std::uint64_t max_config_bytes = std::uint64_t{1} << 20;
// Certificates, private keys and CA bundles.
inline constexpr std::uint64_t max_certificate_bytes = std::uint64_t{16} << 20;
// run.json, gate.json, table_runs.json and a gate's history.
inline constexpr std::uint64_t max_result_bytes = std::uint64_t{64} << 20;
// Files that grow with the length of a run: timelines, latency logs and agents' parts.
inline constexpr std::uint64_t max_log_bytes = std::uint64_t{64} << 30;

// Throws usage_error if the file is larger than the limit. A missing file or a pipe passes.
void check_input_size(const std::filesystem::path& file, std::uint64_t limit);

// Reads a whole file or pipe. Throws usage_error if it cannot be read or exceeds the limit.
std::string read_input_file(const std::filesystem::path& file, std::uint64_t limit);

// Checks a log before it is read line by line. Throws usage_error if it exceeds max_log_bytes, is a
// device or a pipe, or has no line break in its first MiB. A missing file passes.
void check_text_log(const std::filesystem::path& file);

}  // namespace lockmark
