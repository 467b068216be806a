// Chooses between gRPC and the JSON gateway, which etcd serves on the same port.
#include "drivers/etcd/backend.hpp"
#include "drivers/etcd/framing/etcd_errors.hpp"
#include "drivers/framing/parser.hpp"

namespace lockmark::framing {

std::unique_ptr<parser> make_grpc_parser();     // etcd_grpc.cpp
std::unique_ptr<parser> make_gateway_parser();  // etcd_gateway.cpp

namespace {

class etcd_parser final : public parser {
 public:
  parsed client_message(std::string_view input, wire_message& message) override {
    if (!chosen_) {
      constexpr std::string_view http2 = "PRI ";
      if (input.size() < http2.size() && http2.starts_with(input)) return incomplete;
      chosen_ = input.starts_with(http2) ? make_grpc_parser() : make_gateway_parser();
    }
    return chosen_->client_message(input, message);
  }

  parsed server_message(std::string_view input, wire_message& message) override {
    // Only an HTTP/2 server speaks first.
    if (!chosen_) chosen_ = make_grpc_parser();
    return chosen_->server_message(input, message);
  }

  std::vector<std::string_view> errors() const override { return error_names(etcd_errors); }

  std::optional<std::string> fail(const wire_message& request, std::size_t error) override {
    return chosen_ ? chosen_->fail(request, error) : std::nullopt;
  }

 private:
  std::unique_ptr<parser> chosen_;
};

}  // namespace

std::unique_ptr<parser> make_etcd_parser() {
  return std::make_unique<etcd_parser>();
}

}  // namespace lockmark::framing
