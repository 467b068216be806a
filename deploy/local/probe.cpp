#include "deploy/local/probe.hpp"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <memory>
#include <utility>

#include "deploy/local/process.hpp"

namespace lockmark::local {
namespace {

verdict judge_redis(std::string_view answer) {
  if (answer.find("\r\n") == std::string_view::npos) return verdict::more;
  return answer.starts_with("+PONG") ? verdict::ready : verdict::not_yet;  // or -LOADING
}

bool wait_for(const unique_fd& socket, short events, time_point deadline) {
  pollfd watched{socket.get(), events, 0};
  return poll(&watched, 1, left_ms(deadline)) > 0;
}

unique_fd connect_to(int port, time_point deadline) {
  unique_fd connection{socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const auto* generic = reinterpret_cast<const sockaddr*>(&address);
  if (connect(connection.get(), generic, sizeof address) == 0) return connection;
  if (errno != EINPROGRESS || !wait_for(connection, POLLOUT, deadline)) return {};
  return connection;
}

bool send_pending(BIO* out, const unique_fd& connection) {
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(out, &bytes);
  if (size <= 0) return true;
  const bool sent =
      send(connection.get(), bytes, static_cast<std::size_t>(size), MSG_NOSIGNAL) == size;
  static_cast<void>(BIO_reset(out));
  return sent;
}

// OpenSSL writes to memory, because its own writes to a socket can raise SIGPIPE. The server's
// certificate is not checked, because a probe carries no secrets.
std::string answer_over_tls(const probe& ask, const unique_fd& connection, time_point deadline) {
  const std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)> context(SSL_CTX_new(TLS_client_method()),
                                                             SSL_CTX_free);
  const std::unique_ptr<SSL, void (*)(SSL*)> tls(SSL_new(context.get()), SSL_free);
  if (!tls) return {};
  SSL_use_certificate_chain_file(tls.get(), (ask.tls_folder + "/client.pem").c_str());
  SSL_use_PrivateKey_file(tls.get(), (ask.tls_folder + "/client.key").c_str(), SSL_FILETYPE_PEM);
  BIO* const out = BIO_new(BIO_s_mem());
  SSL_set_bio(tls.get(), BIO_new_socket(connection.get(), BIO_NOCLOSE), out);
  SSL_set_connect_state(tls.get());
  std::string answer;
  for (bool asked = false;;) {
    char bytes[1024];
    std::size_t count = 0;
    ERR_clear_error();
    const int done =
        asked ? SSL_read_ex(tls.get(), bytes, sizeof bytes, &count)
              : SSL_write_ex(tls.get(), ask.question.data(), ask.question.size(), &count);
    if (done != 1 && SSL_get_error(tls.get(), done) != SSL_ERROR_WANT_READ) return {};
    if (!send_pending(out, connection)) return {};
    if (done != 1 && !wait_for(connection, POLLIN, deadline)) return {};
    if (done != 1 || !std::exchange(asked, true)) continue;
    answer.append(bytes, count);
    const verdict said = ask.judge(answer);
    if (said != verdict::more) return said == verdict::ready ? answer : std::string{};
  }
}

}  // namespace

probe redis_probe() {
  return {"PING\r\n", judge_redis};
}

std::string answer_of(const probe& ask, int port, duration time_limit) {
  const time_point deadline = real_clock{}.now() + time_limit;
  const unique_fd connection = connect_to(port, deadline);
  if (!connection) return {};
  if (!ask.tls_folder.empty()) return answer_over_tls(ask, connection, deadline);
  const auto size = static_cast<ssize_t>(ask.question.size());
  if (send(connection.get(), ask.question.data(), ask.question.size(), MSG_NOSIGNAL) != size) {
    return {};
  }
  std::string answer;
  while (wait_for(connection, POLLIN, deadline)) {
    char bytes[1024];
    const ssize_t count = recv(connection.get(), bytes, sizeof bytes, 0);
    if (count <= 0) return {};
    answer.append(bytes, static_cast<std::size_t>(count));
    const verdict said = ask.judge(answer);
    if (said != verdict::more) return said == verdict::ready ? answer : std::string{};
  }
  return {};
}

bool answers(const probe& ask, int port, duration time_limit) {
  return !answer_of(ask, port, time_limit).empty();
}

}  // namespace lockmark::local
