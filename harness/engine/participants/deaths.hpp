// What a run says of participants that died before they were told to end.
#pragma once

#include <cstdint>
#include <span>
#include <string>

namespace lockmark::run {

struct result;

struct death {
  std::uint32_t participant = 0;
  int wait_status = 0;
  std::int64_t at_ns = 0;
  std::int64_t measured_until_ns = 0;  // later actions are in none of its intervals
  bool expected = false;               // lockmark killed it
  std::string machine{};               // "agent NAME on HOST"; empty for this machine
};

// Adds the load that is missing because of them, of `participants` in all. REQUIRES: the window.
void count_absent(result& r, std::span<const death> deaths, std::size_t participants);

// Adds a mark and a shortfall for each death that was not expected.
void mark_deaths(result& r, std::span<const death> deaths, std::size_t participants);

}  // namespace lockmark::run
