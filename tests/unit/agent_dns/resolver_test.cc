#include "agent/dns/resolver.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>

namespace conclave::dns {
namespace {

TEST(Neighbours, are_the_addresses_that_the_internet_does_not_route) {
  const std::pair<const char*, bool> cases[] = {{"::1", true},
                                                {"fc00::1", true},
                                                {"fd12:3456::1", true},
                                                {"fe80::1", true},
                                                {"fec0::1", true},
                                                {"::ffff:10.0.0.1", true},
                                                {"::ffff:192.0.2.1", false},
                                                {"2001:db8::1", false},
                                                {"fbff::1", false},
                                                {"ff02::1", false}};
  for (const auto& [text, expected] : cases) {
    std::string bytes(16, '\0');
    ASSERT_EQ(::inet_pton(AF_INET6, text, bytes.data()), 1);
    EXPECT_EQ(is_neighbour(bytes), expected) << text;
  }
}

}  // namespace
}  // namespace conclave::dns
