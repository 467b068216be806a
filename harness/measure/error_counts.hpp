// Counts the error texts of failed calls and lost sessions, in bounded memory.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace lockmark::run {

// The participants' records contain these numbers.
enum class error_origin : std::uint8_t {
  outcome,   // the driver gave no cause, and the text names the outcome
  driver,    // the text is the driver's
  no_reply,  // an external client did not reply in time
};

struct error_counts {
  static constexpr std::size_t max_texts = 16;
  static constexpr std::size_t max_text_bytes = 300;

  struct entry {
    std::string text;
    std::uint64_t count = 0;
    error_origin origin = error_origin::driver;

    bool from_driver() const { return origin != error_origin::outcome; }
  };

  std::vector<entry> texts;           // the most common first
  std::uint64_t unlisted = 0;         // errors whose text was dropped for lack of room
  std::uint64_t failed_renewals = 0;  // of counted attempts: unavailable or in doubt
  // The clients' time inside the window in attempts and releases that got no reply or no server.
  std::uint64_t failed_ns = 0;
  std::uint64_t hung_clients = 0;  // external clients with a call that never returned

  // Stores the text as one line of limited length, without the passwords of URLs. If there is no
  // room, it replaces the rarest text.
  void add(std::string_view text, std::uint64_t count = 1,
           error_origin origin = error_origin::driver);
  void merge(const error_counts& other);
  void redact(const std::vector<std::string>& secrets);
  std::uint64_t total() const;
};

}  // namespace lockmark::run
