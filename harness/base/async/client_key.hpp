// Checks an encrypted key before it is passed to a client library, which would prompt for the
// passphrase on the terminal or report a wrong one without its cause.
#pragma once

#include <string>

namespace lockmark {

// False for a file that is not PEM or cannot be read.
bool is_encrypted_key(const std::string& path);

// Throws usage_error if the key is encrypted and `passphrase` does not open it.
void check_key_passphrase(const std::string& path, const std::string& passphrase);

}  // namespace lockmark
