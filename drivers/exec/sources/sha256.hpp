// SHA-256 digests, as 64 hexadecimal digits.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

namespace lockmark::exec {

std::string sha256_of_text(std::string_view text);

// Empty if the file cannot be opened.
std::string sha256_of_file(const std::filesystem::path& file);

}  // namespace lockmark::exec
