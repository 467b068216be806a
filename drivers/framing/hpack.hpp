// Decodes the HTTP/2 header blocks of one direction.
#pragma once

#include <memory>
#include <string>
#include <string_view>

struct nghttp2_hd_inflater;

namespace lockmark::framing {

// The only headers that are kept. Others can contain tokens.
struct grpc_headers {
  std::string path;
  std::string status;  // grpc-status
};

class hpack_decoder {
 public:
  hpack_decoder();

  // Adds the headers in one fragment of a block to `headers`. Returns false for invalid input.
  bool decode(std::string_view fragment, bool is_last, grpc_headers& headers);

 private:
  std::unique_ptr<nghttp2_hd_inflater, void (*)(nghttp2_hd_inflater*)> inflater_;
};

}  // namespace lockmark::framing
