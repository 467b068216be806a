// These strings go to the translator only; nothing connects.
#include "drivers/connection_string.hpp"

#include <gmock/gmock.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace lockmark::connection_string {
namespace {

using testing::HasSubstr;
using cases = std::initializer_list<std::pair<const char*, const char*>>;

std::string url_or_error(std::string_view text) {
  const auto result = translate(text);
  return result ? result->url : "error: " + result.error().sentence;
}

void expect_urls(cases all) {
  for (const auto& [text, url] : all) EXPECT_EQ(url_or_error(text), url) << text;
}

void expect_errors(cases all) {
  for (const auto& [text, error] : all) {
    EXPECT_THAT(url_or_error(text),
                testing::AllOf(testing::StartsWith("error: "), HasSubstr(error)))
        << text;
  }
}

struct connection_strings : testing::Test {
  void SetUp() override { TearDown(); }
  void TearDown() override {
    for (const char* name : {"PGHOST", "PGPORT", "PGUSER", "PGPASSWORD", "PGDATABASE", "PGSSLMODE",
                             "PGSERVICE", "PGSERVICEFILE"})
      unsetenv(name);
  }
};

TEST_F(connection_strings, leaves_target_urls_unchanged) {
  for (const std::string url :
       {"redis://u:p@ss@h/1", "rediss+cluster://a,b?verify=no&nat=a:1>b:2",
        "redis://u@h?password-env=PATH", "redis+sentinel://a/0", "zookeeper://a,b/x",
        "etcd://a?tls=yes", "mysql+galera://a,b/d?writers=all", "postgresql://u@h/d",
        "postgres://h?sslmode=prefer", "memory:?delay=1ms", "local:redis@8.0",
        "exec:lock --url=x 'a b'"}) {
    ASSERT_EQ(url_or_error(url), url);
    EXPECT_THAT(translate(url)->notes, testing::IsEmpty());
    EXPECT_EQ(url_or_error(" '" + url + "'\r\n"), url);
  }
}

TEST_F(connection_strings, redis) {
  expect_urls({
      {"valkey://h", "redis://h"},
      {"VALKEYS://u:p@h:1/2", "rediss://u:p@h:1/2"},
      {"redis://p@h", "redis://:p@h"},
      {"redis://:a#b@h/0/", "redis://:a%23b@h/0"},
      {"redis://h/1?db=2&password=a@b&socket_timeout=5", "redis://:a%40b@h/2"},
      {"rediss://h?ssl_cert_reqs=CERT_NONE", "rediss://h?verify=no"},
      {"rediss://h?ssl_cert_reqs=required&ssl_ca_certs=/c", "rediss://h?ca=/c"},
      {"rediss://h?ssl_check_hostname=false", "rediss://h?sslmode=verify-ca"},
      {"rediss://h?verifyPeer=CA", "rediss://h?sslmode=verify-ca"},
      {"rediss://h/#insecure", "rediss://h?verify=no"},
      {"redis://h?family=6&tls=true", "rediss://h"},
      {"redis://a:1?addr=b:2&pool_size=3", "redis+cluster://a:1,b:2"},
      {"redis://:s@a:1?master_name=m&password=p", "redis+sentinel://:p@a:1/m?sentinel-password=s"},
      {"redis-sentinel://p@a,b:2/0#m", "redis+sentinel://:p@a,b:2/m"},
      {"rediss-sentinel://a?sentinelMasterId=m", "rediss+sentinel://a/m"},
      {"redis+sentinel://a/m/0", "redis+sentinel://a/m"},
      {"redis-sentinel://h/3#m", "redis+sentinel://h/m/3"},
      {"h:1,password=p=,ssl=True,abortConnect=False,$INFO=", "rediss://:p%3D@h:1"},
      {"h,ssl=true", "rediss://h:6380"},
      {"a:1,b:2,serviceName=m", "redis+sentinel://a:1,b:2/m"},
      {"unix://u:p@/run/r.sock?db=1", "redis://u:p@%2Frun%2Fr.sock/1"},
      {"redis-socket:///r.sock?database=1", "redis://%2Fr.sock/1"},
      {"/run/redis.sock", "redis://%2Frun%2Fredis.sock"},
      {"redis:6379", "redis://redis:6379"},
      {"tls://[::1]:6379", "rediss://[::1]:6379"},
  });
}

TEST_F(connection_strings, zookeeper_and_etcd) {
  expect_urls({
      {"zk://u:p@a,b/x/", "zookeeper://u:p@a,b/x"},
      {"h:2181/app", "zookeeper://h:2181/app"},
      {"a:1, b:2/app/x", "zookeeper://a:1,b:2/app/x"},
      {"a:2181,b:2181", "zookeeper://a:2181,b:2181"},
      {"zookeeper://a?backup=b,c&timeout=1", "zookeeper://a,b,c"},
      {"http://h:2379", "etcd://h:2379"},
      {"--endpoints=https://a:1/,https://b:2", "etcd://a:1,b:2?tls=yes"},
      {"https://u:p@a,https://u:p@b?cacert=/c", "etcd://u:p@a,b?ca=/c&tls=yes"},
      {"a:2379,b:2379", "etcd://a:2379,b:2379"},
      {"unix:///run/etcd.sock", "etcd://%2Frun%2Fetcd.sock"},
      {"unixs:///e.sock", "etcd://%2Fe.sock?tls=yes"},
  });
}

TEST_F(connection_strings, mysql) {
  expect_urls({
      {"jdbc:mysql://h/db?useSSL=false&user=u&password=p", "mysql://u:p@h/db?sslmode=disable"},
      {"jdbc:mysql://h/db?serverTimezone=UTC&amp;allowPublicKeyRetrieval=true",
       "mysql://h/db?sslmode=prefer"},
      {"jdbc:mysql:loadbalance://a,b/db?useSSL=true", "mysql://a,b/db?sslmode=require"},
      {"jdbc:mysql://h/db?useSSL=true&verifyServerCertificate=true",
       "mysql://h/db?sslmode=verify-ca"},
      {"jdbc:mariadb://h/db?useSsl=true&password=a+%", "mysql://:a%2B%25@h/db?sslmode=verify-full"},
      {"r2dbcs:pool:mysql://u:p@h/db", "mysql://u:p@h/db?sslmode=verify-full"},
      {"mysql://h/db?charset=utf8mb4", "mysql://h/db"},
      {"mysql://h/db?ssl-mode=DISABLED", "mysql://h/db?sslmode=disable"},
      {"mysql://h/db?ssl-mode=REQUIRED&ssl-ca=/c", "mysql://h/db?ca=/c&sslmode=verify-ca"},
      {"mysql://h/db?sslaccept=strict&sslcert=/c", "mysql://h/db?ca=/c&sslmode=verify-full"},
      {R"(mysql://h/db?ssl={"rejectUnauthorized":true})", "mysql://h/db?sslmode=verify-full"},
      {"mariadb://u@h/db", "mysql://u@h/db"},
      {"mysql2://h/db?pool=5&encoding=utf8&reconnect=true", "mysql://h/db"},
      {"mysql+pymysql://u:p@/db?unix_socket=/m.sock", "mysql://u:p@%2Fm.sock/db"},
      {"u:p@tcp(h:3306)/db", "mysql://u:p@h:3306/db"},
      {"u:p/@(@tcp(h)/db?loc=Asia/Tokyo&tls=skip-verify",
       "mysql://u:p%2F%40%28@h/db?sslmode=require"},
      {"u@unix(/m.sock)/db", "mysql://u@%2Fm.sock/db"},
      {"u:p@/db", "mysql://u:p@127.0.0.1/db"},
      {"mysql://u:p%40@tcp(h:1)/db", "mysql://u:p%40@h:1/db"},
      {"Server=h;Port=1;Database=db;Uid=u;Pwd='a;''b';",
       "mysql://u:a%3B%27b@h:1/db?sslmode=prefer"},
      {"mysql:host=h;port=1;dbname=db;charset=utf8", "mysql://h:1/db"},
  });
}

TEST_F(connection_strings, postgres) {
  expect_urls({
      {"jdbc:postgresql://h/db?user=u", "postgres://u@h/db?sslmode=prefer"},
      {"jdbc:postgresql://h/db?user=u@x&ssl=true", "postgres://u%40x@h/db?sslmode=verify-full"},
      {"jdbc:postgresql://h?currentSchema=a,+b",
       "postgres://h?options=-c%20search_path%3Da,%5C%20b&sslmode=prefer"},
      {"postgres://h/db?application_name=x", "postgres://h/db"},
      {"postgres://u:a@b@h/db?application_name=x", "postgres://u:a%40b@h/db"},
      {"postgres://a,[::1]:2/db?target_session_attrs=read-write", "postgres://a,[::1]:2/db"},
      {"postgres://h/db?sslrootcert=", "postgres://h/db"},
      {"postgres://h/db?sslrootcert=/c", "postgres://h/db?ca=/c&sslmode=verify-ca"},
      {"postgres://h/db?sslrootcert=system", "postgres://h/db?sslmode=verify-full"},
      {"postgres://h/db?sslmode=verify-full&ssl=true", "postgres://h/db?sslmode=verify-full"},
      {"postgres://h/db?sslmode=allow", "postgres://h/db?sslmode=prefer"},
      {"postgresql://h?schema=App&connection_limit=5",
       "postgres://h?options=-c%20search_path%3D%22App%22"},
      {"postgresql:///db?host=/run/pg&port=1", "postgres://%2Frun%2Fpg:1/db"},
      {"postgresql+psycopg2://u@/db?host=a:1&host=b:2", "postgres://u@a:1,b:2/db?sslmode=prefer"},
      {"postgresql+asyncpg://h/db?ssl=require", "postgres://h/db?sslmode=require"},
      {"host=h port=5432 dbname=d user=u", "postgres://u@h:5432/d?sslmode=prefer"},
      {R"(host = a,b port=1,2 user=u password='a \'b')",
       "postgres://u:a%20%27b@a:1,b:2?sslmode=prefer"},
      {"host=h user=u sslmode=disable TimeZone=Asia/Tokyo", "postgres://u@h?sslmode=disable"},
      {"Host=h;Username=u;SSL Mode=Require;Channel Binding=Require",
       "postgres://u@h?channel_binding=require&sslmode=require"},
      {"Server=h;Port=5432;User Id=u;SslMode=VerifyCA", "postgres://u@h:5432?sslmode=verify-ca"},
      {"pgsql:host=h;dbname=d;user=u", "postgres://u@h/d?sslmode=prefer"},
      {"/tmp/.s.PGSQL.5433", "postgres://%2Ftmp:5433"},
      {R"(export DATABASE_URL="POSTGRES://h/d")", "postgres://h/d"},
  });
}

TEST_F(connection_strings, names_the_parameter_that_it_refuses) {
  expect_errors({
      {"redis://u:p@h?colour=red", "unknown parameter 'colour'"},
      {"host=h colour=red", "unknown parameter 'colour'"},
      {"postgres://h?replication=true", "unknown parameter 'replication'"},
      {"host=h password='p' colour=red", "unknown parameter 'colour'"},
      {"mysql://h/d?password=p&colour=red", "unknown parameter right after a password"},
      {"jdbc:mysql://h/d?trustCertificateKeyStoreUrl=x",
       "security parameter 'trustCertificateKeyStoreUrl'"},
      {"u@tcp(h)/d?allowCleartextPasswords=1", "security parameter 'allowCleartextPasswords'"},
      {"u@tcp(h)/d?tls=custom", "unsupported value for tls"},
      {"Host=h;Integrated Security=true", "security parameter 'Integrated Security'"},
      {"redis://h?keyPrefix=a", "--set prefix="},
      {"redis://h?ssl_cert_reqs=none", "does not turn TLS on"},
      {"rediss://h?tls=no", "contradictory TLS settings, rediss:// and tls=no"},
      {"https://h?tls=no", "contradictory TLS settings, https:// and tls=no"},
      {"mysql://h/d?useSSL=false&sslMode=REQUIRED", "sslMode=REQUIRED and useSSL=false"},
      {"host=h sslmode=require sslmode=disable", "sslmode=require and sslmode=disable"},
      {"mysql://a@h/d?user=b", "two different values for user"},
      {"postgres://h?target_session_attrs=standby", "target_session_attrs"},
  });
}

TEST_F(connection_strings, suggests_the_url_for_an_ambiguous_string) {
  expect_errors({
      {"h:7000", "use redis://h:7000 or zookeeper://h:7000 or etcd://h:7000 or mysql://h:7000 or"},
      {"a:6379,b:6379", "use redis+cluster://a:6379,b:6379 for"},
      {"h:26379", "use redis+sentinel://h:26379/MASTER"},
      {"Server=h;Database=d;User Id=u;Password=p",
       "mysql://u:***@h/d?sslmode=prefer or postgres://u:***@h/d"},
  });
}

TEST_F(connection_strings, refuses_malformed_strings) {
  expect_errors({
      {"http://a,https://b", "different schemes"},
      {"mysql://h/d?charset=utf8?ssl=true", "TLS parameter inside the value of charset"},
      {"consul://h", "unknown scheme"},
      {"mysql+srv://h", "unknown scheme"},
      {"password=p", "has no host"},
      {"host=h password='p", "closing quote"},
      {"host=a,b port=1,2,3", "3 ports for 2 hosts"},
      {"mysql://h/d;password=p", "password inside another value"},
      {"redis://u:1?x=y@h", "'@' after its hosts"},
  });
}

TEST_F(connection_strings, notes_what_it_ignores_and_assumes) {
  EXPECT_THAT(translate("u:p@tcp(h)/d?parseTime=true&charset=utf8")->notes,
              testing::ElementsAre("reading the target as mysql://u:***@h:3306/d",
                                   "ignoring client parameters in the target: parseTime, charset"));
}

TEST_F(connection_strings, an_implied_mode_does_not_weaken_pgsslmode) {
  setenv("PGSSLMODE", "verify-full", 1);
  expect_urls({{"host=h user=u", "postgres://u@h?sslmode=verify-full"},
               {"postgres://h?sslrootcert=/c", "postgres://h?ca=/c&sslmode=verify-full"},
               {"host=h user=u sslmode=disable", "postgres://u@h?sslmode=disable"}});
}

TEST_F(connection_strings, uses_the_defaults_and_services_of_libpq) {
  EXPECT_THAT(url_or_error("postgresql:///d?user=u"), testing::StartsWith("postgres://u@%2F"));
  const std::string file = testing::TempDir() + "lockmark_service_" + std::to_string(getpid());
  std::ofstream(file) << "[app]\nhost=s\nport=7\nuser=u\ndbname=d\nsslmode=require\n";
  setenv("PGSERVICEFILE", file.c_str(), 1);
  setenv("PGHOST", "e", 1);
  setenv("PGPORT", "9", 1);
  expect_urls({{"dbname=d user=u", "postgres://u@e:9/d?sslmode=prefer"},
               {"service=app user=v", "postgres://v@s:7/d?sslmode=require"}});
  expect_errors({{"service=other", "pg_service.conf"}});
  setenv("PGSERVICE", "app", 1);
  expect_urls({{"jdbc:postgresql://h/d", "postgres://h/d?sslmode=require"}});
  std::filesystem::remove(file);
}

TEST(library_url, has_the_password_and_the_parameters_of_the_libraries) {
  setenv("LIBRARY_URL_SECRET", "p@ss", 1);
  const std::string secret = "password-env=LIBRARY_URL_SECRET";
  const std::pair<std::string, std::string> urls[] = {
      {"redis://h/2?" + secret, "redis://:p%40ss@h:6379/2"},
      {"redis://u:pw@h?tls=yes&ca=/ca.pem", "rediss://u:pw@h:6379?ssl_ca_certs=/ca.pem"},
      {"rediss://h?verify=no", "rediss://h:6379?ssl_cert_reqs=none&ssl_check_hostname=false"},
      {"redis+cluster://:pw@a:1,b:2?nat=a:1>c:3", "redis://:pw@a:1"},
      {"redis://:pw@%2Frun%2Fr.sock/1", "unix://:pw@/run/r.sock?db=1"},
      {"redis+sentinel://a/m?sentinel-" + secret,
       "redis+sentinel://a:26379/m?sentinel-password=p%40ss"},
      {"postgres://u@h/d?tls=yes&ca=c&environment=ignore&" + secret,
       "postgres://u:p%40ss@h:5432/d?sslmode=verify-full&sslrootcert=c"},
      {"mysql+galera://u:pw@h/d?writers=all&sslmode=require",
       "mysql://u:pw@h:3306/d?ssl-mode=REQUIRED&ssl="
       "%7B%22rejectUnauthorized%22:false,%22verifyIdentity%22:false%7D"},
      {"zookeeper://u@a,b/app?" + secret, "zookeeper://u:p%40ss@a:2181,b:2181/app"},
      {"tcp://h:1/x?" + secret, "tcp://:p%40ss@h:1/x"}};
  for (const auto& [given, expected] : urls) {
    EXPECT_EQ(library_url(*config::parse_target(given)), expected);
  }
  unsetenv("LIBRARY_URL_SECRET");
}

}  // namespace
}  // namespace lockmark::connection_string
