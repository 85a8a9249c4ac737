// Text input handling: escaping, suggestions for mistyped words, and addresses.
#include <gtest/gtest.h>

#include <array>

#include "base/core/host_port.h"
#include "base/core/printable.h"
#include "base/core/similar.h"

namespace conclave {
namespace {

TEST(Loopback, is_all_of_127_and_one_ipv6_address) {
  for (const char* ip : {"127.0.0.1", "127.9.8.7", "::1"}) EXPECT_TRUE(is_loopback(ip)) << ip;
  for (const char* ip : {"", "10.0.0.127", "::", "::11"}) EXPECT_FALSE(is_loopback(ip)) << ip;
}

TEST(Printable, escapes_terminal_control_characters) {
  EXPECT_EQ(printable("web"), "web");
  EXPECT_EQ(printable("\x1b[2Jweb\r\nfake  row\t\x7f"), "\\x1b[2Jweb\\r\\nfake  row\\t\\x7f");
  EXPECT_EQ(printable("a\xc2\x9b"
                      "2Jb"),
            "a\\u009b2Jb");
  EXPECT_EQ(printable("a\xe2\x80\xae"
                      "b\xe2\x81\xa6"
                      "c"),
            "a\\u202eb\\u2066c");
  EXPECT_EQ(printable("Zürich – 東京 \xff\xc2"), "Zürich – 東京 \xff\xc2");
}

TEST(Printable, is_quoted_as_go_does) {
  EXPECT_EQ(in_quotes("a/b é"), "\"a/b é\"");
  EXPECT_EQ(in_quotes("a\"b\\c\n\t\r\a\x01"), R"("a\"b\\c\n\t\r\a\x01")");
}

TEST(Similar, edit_distance_counts_inserted_deleted_changed_and_swapped_letters) {
  EXPECT_EQ(edit_distance("", "abc"), 3u);
  EXPECT_EQ(edit_distance("kitten", "sitting"), 3u);
  EXPECT_EQ(edit_distance("same", "same"), 0u);
  EXPECT_EQ(edit_distance("agnet", "agent"), 1u);
  EXPECT_EQ(edit_distance("ab", "ba"), 1u);
}

TEST(Similar, suggests_the_closest_word_or_none) {
  constexpr std::array<std::string_view, 4> words = {"put", "get", "server", "server-port"};
  EXPECT_EQ(most_similar("putt", words), "put");
  EXPECT_EQ(most_similar("serve", words), "server");
  EXPECT_EQ(most_similar("sevrer", words), "server");
  EXPECT_EQ(most_similar("frobnicate", words), "");
  EXPECT_EQ(most_similar("x", words), "");
}

TEST(HostPort, is_split_at_the_last_colon) {
  EXPECT_EQ(split_host_port("10.0.0.1:8300"), (HostPort{"10.0.0.1", 8300}));
  EXPECT_EQ(split_host_port("node.example:1"), (HostPort{"node.example", 1}));
  EXPECT_EQ(split_host_port("[::1]:65535"), (HostPort{"::1", 65535}));
  EXPECT_EQ(split_host_port("[host]:80"), (HostPort{"host", 80}));
  for (const char* text :
       {"", "host", "host:", ":8300", "host:65536", "host:x", "::1", "::1:80", "[]:80"}) {
    EXPECT_FALSE(split_host_port(text)) << text;
  }
}

TEST(HostPort, is_joined_with_brackets_around_ipv6) {
  EXPECT_EQ(join_host_port("10.0.0.1", 1), "10.0.0.1:1");
  EXPECT_EQ(join_host_port("::1", 2), "[::1]:2");
  EXPECT_EQ(join_host_port("[::1]", 3), "[::1]:3");
}

TEST(HostName, number_is_not_an_address_unless_it_has_four_parts) {
  for (const std::string_view host :
       {"8501", "127.1", "0x7f.1", "0x7f000001", "2130706433", "010.0.0.1", "1.2.3.256", "1.2.3",
        "1.2.3.4.5", "127.0.0.1.", "host.8501", "0x", "1.2.3.0004"}) {
    EXPECT_TRUE(is_misspelt_address(host)) << host;
  }
  for (const std::string_view host :
       {"127.0.0.1", "0.0.0.0", "localhost", "1.example.com", "host1", "::1", "::ffff:1.2.3.4", "",
        "x0x1", "10-0-0-1.example", "web.service.consul."}) {
    EXPECT_FALSE(is_misspelt_address(host)) << host;
  }
}

TEST(JoinAddress, hosts_ports_and_brackets) {
  struct Case {
    std::string_view text;
    std::string_view address;  ///< "" = refused.
  };
  const Case cases[] = {
      {"10.0.0.1", "10.0.0.1:8301"},
      {"host", "host:8301"},
      {" host:99 ", "host:99"},
      {"127.0.0.1 :8301", "127.0.0.1:8301"},
      {"host: 99", "host:99"},
      {"::ffff:10.0.0.1", "[::ffff:10.0.0.1]:8301"},
      {"8301", ""},
      {"127.1:8301", ""},
      {"[::1]", "[::1]:8301"},
      {"[::1]:7", "[::1]:7"},
      {"fe80::1", "[fe80::1]:8301"},
      {"", ""},
      {"host:", ""},
      {"host:0", ""},
      {"host:70000", ""},
      {":8301", ""},
      {"[::1", ""},
      {"[]:1", ""},
      {"[::1]x", ""},
      {"a b", ""},
      {"http://host", ""},
      {"provider=aws tag_key=x", ""},
  };
  for (const Case& one : cases) {
    EXPECT_EQ(join_address(one.text, 8301).value_or(""), one.address) << one.text;
  }
  EXPECT_TRUE(join_address("provider=aws", 1).error().message.contains("cloud auto-join"));
}

}  // namespace
}  // namespace conclave
