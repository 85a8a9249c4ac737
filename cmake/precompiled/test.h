#pragma once

/// The headers and template instances that most GoogleTest programs need.

#include <gtest/gtest.h>

#include "cmake/precompiled/server.h"

namespace conclave::precompiled {

inline void use_expectations(const std::string& text, const std::vector<std::string>& texts) {
  EXPECT_EQ(text, std::string()) << text << 1 << text.size() << std::string_view();
  EXPECT_EQ(texts, std::vector<std::string>());
  EXPECT_EQ(text.size(), 1U);
  EXPECT_EQ(text.size(), texts.size());
  EXPECT_EQ(Error().code, ErrorCode::failed);
  EXPECT_EQ(Nanos(1), Nanos());
  EXPECT_TRUE(text.empty());
}

}  // namespace conclave::precompiled
