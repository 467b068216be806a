// Sessions whose locks belong to connections: a connection stays with its client while it holds a
// key, and a broken connection has lost it.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "drivers/mysql/connection/killer.hpp"
#include "drivers/mysql/locks/table_session.hpp"

namespace lockmark::mysql {

class bound_session : public table_session {
 public:
  explicit bound_session(const opening& o)
      : table_session(o), killer_(o.l, pool_.counters(), o.rows.prefix()), members_(o.who.clients) {
    pool_.connector().tag_with(killer_);
  }

  task<outcome<grant>> acquire(request r) final;
  task<outcome<nothing>> release(request r) final;
  // False while a client whose connection broke in a hold has not acquired again.
  bool alive() const final;
  task<void> close() final;

 protected:
  // Takes the key by this connection; its owner has acquired it `depth` times already.
  virtual task<outcome<grant>> take(connection& c, request r, unsigned depth) = 0;
  // Gives up one level. `is_last`: the connection holds nothing else. Any ending but done means
  // that the key was lost.
  virtual task<outcome<nothing>> give(connection& c, request r, bool is_last) = 0;

  // The connection that holds the request's key; null if it was lost.
  connection* holder_of(request r) {
    const hold* const held = find(r);
    return held == nullptr ? nullptr : held->link;
  }

  killer killer_;

 private:
  struct hold {
    connection* link = nullptr;
    unsigned depth = 0;  // how often its owner has acquired it
  };
  struct member {
    std::map<std::uint32_t, hold> holds;  // by key
    connection* latest = nullptr;         // that took a key
    bool lost = false;                    // a connection broke that held a key
  };
  hold* find(request r);
  task<outcome<grant>> join(request r);
  bool is_intact(request r, connection& c);
  void drop_holds_on(request r, connection& c);

  std::vector<member> members_;  // by client
};

}  // namespace lockmark::mysql
