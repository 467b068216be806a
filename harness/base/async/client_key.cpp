#include "harness/base/async/client_key.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <filesystem>
#include <memory>

#include "harness/base/errors.hpp"

namespace lockmark {
namespace {

struct key_reading {
  std::string passphrase;
  bool needs_passphrase = false;
  bool is_read = false;
};

key_reading read_key(const std::string& path, const std::string& passphrase) {
  key_reading reading{.passphrase = passphrase};
  std::error_code missing;
  if (!std::filesystem::is_regular_file(path, missing)) return reading;
  const auto supply = [](char* buffer, int size, int /*for_writing*/, void* data) {
    auto& state = *static_cast<key_reading*>(data);
    state.needs_passphrase = true;
    if (state.passphrase.empty()) return -1;
    return static_cast<int>(state.passphrase.copy(buffer, static_cast<std::size_t>(size)));
  };
  const std::unique_ptr<BIO, decltype(&BIO_free)> file(BIO_new_file(path.c_str(), "r"), BIO_free);
  EVP_PKEY* const key =
      file ? PEM_read_bio_PrivateKey(file.get(), nullptr, supply, &reading) : nullptr;
  reading.is_read = key != nullptr;
  EVP_PKEY_free(key);
  ERR_clear_error();
  return reading;
}

}  // namespace

bool is_encrypted_key(const std::string& path) {
  return read_key(path, "").needs_passphrase;
}

void check_key_passphrase(const std::string& path, const std::string& passphrase) {
  const key_reading reading = read_key(path, passphrase);
  if (reading.is_read || !reading.needs_passphrase) return;
  throw usage_error(
      "the client key {} cannot be used: {}", path,
      passphrase.empty()
          ? "it is encrypted; give its passphrase with key-password-env or key-password-file"
          : "the passphrase is wrong");
}

}  // namespace lockmark
