// Gives each client one record, which has a part for each check.
//
// The records have a fixed size, so all checks find an event's record with the same shift. A client
// whose attempts have steps has a further record for each further key; see seat_of().
#pragma once

#include <cassert>
#include <cstddef>
#include <memory>
#include <ranges>
#include <type_traits>
#include <vector>

#include "harness/base/invariant.hpp"
#include "harness/measure/check/history.hpp"

namespace lockmark::check {

// Copies refer to the same records. A check that runs alone gets the number of clients.
class shared_clients {
 public:
  static constexpr std::size_t record_bytes = 512;

  // `steps`: the most keys of one attempt.
  shared_clients(std::size_t clients, std::uint32_t steps = 1)
      : clients_(clients), seats_(clients * steps) {
    records_->bytes.resize((seats_ + 1) * record_bytes);
  }

  std::size_t size() const { return clients_; }
  std::size_t seats() const { return seats_; }
  std::uint32_t client_of(std::size_t seat) const {
    return static_cast<std::uint32_t>(seat < clients_ ? seat : seat % clients_);
  }

  // Returns the part's place in the first record.
  std::byte* add_part(std::size_t size) const {
    records_->used += size;
    invariant(records_->used <= record_bytes, "a client's record has room for every check");
    return &records_->bytes[records_->used - size];
  }

 private:
  struct records {
    std::vector<std::byte> bytes;
    std::size_t used = 0;  // of each record
  };

  std::size_t clients_;
  std::size_t seats_;
  std::shared_ptr<records> records_ = std::make_shared<records>();
};

// One check's part of each record.
template <class State>
class client_map {
 public:
  explicit client_map(const shared_clients& clients)
      : clients_(clients), first_(clients.add_part(sizeof(State))) {
    for (std::size_t seat = 0; seat < clients.seats(); ++seat) new (place_of(seat)) State{};
  }

  // A client's number is that of its first seat.
  State& operator[](std::size_t seat) const { return *static_cast<State*>(place_of(seat)); }
  State& at_seat_of(const event& e) const { return (*this)[seat_of(e, clients_.size())]; }

  // The states of all seats.
  auto all() const {
    return std::views::iota(std::size_t{0}, clients_.seats()) |
           std::views::transform([this](std::size_t seat) -> State& { return (*this)[seat]; });
  }

 private:
  static_assert(std::is_trivially_destructible_v<State> && alignof(State) == alignof(std::int64_t));

  void* place_of(std::size_t seat) const {
    assert(seat < clients_.seats());
    return first_ + (seat * shared_clients::record_bytes);
  }

  shared_clients clients_;
  std::byte* first_;
};

}  // namespace lockmark::check
