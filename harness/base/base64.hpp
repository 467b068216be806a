// Base64 as in RFC 4648, by OpenSSL.
#pragma once

#include <openssl/evp.h>

#include <algorithm>
#include <string>
#include <string_view>

namespace lockmark {

// With padding and without line breaks.
inline std::string to_base64(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4, '\0');
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                  reinterpret_cast<const unsigned char*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  return text;
}

// Also accepts the URL-safe digits, and text without padding. Empty if the text is invalid.
inline std::string from_base64(std::string_view text) {
  std::string digits(text.substr(0, text.find('=')));
  const std::size_t size = digits.size() * 3 / 4;
  std::ranges::replace(digits, '-', '+');
  std::ranges::replace(digits, '_', '/');
  digits.resize((digits.size() + 3) / 4 * 4, 'A');  // OpenSSL needs whole groups
  std::string bytes(digits.size(), '\0');
  const int decoded = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                                      reinterpret_cast<const unsigned char*>(digits.data()),
                                      static_cast<int>(digits.size()));
  bytes.resize(decoded < 0 ? 0 : size);
  return bytes;
}

}  // namespace lockmark
