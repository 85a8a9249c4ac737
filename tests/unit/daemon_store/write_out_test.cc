#include "daemon/core/store/write_out.h"

#include <gtest/gtest.h>

namespace conclave::daemon {
namespace {

TEST(WriteOut, uses_small_chunks_for_small_files) {
  EXPECT_EQ(write_out_piece(0), 256U << 10);
  EXPECT_EQ(write_out_piece(50 << 20), 256U << 10);
}

TEST(WriteOut, chunk_count_is_bounded_for_large_files) {
  for (const std::uint64_t bytes : {1ULL << 30, (20ULL << 30) + 4096, 1ULL << 40}) {
    EXPECT_LE(bytes / write_out_piece(bytes), 2048U) << bytes;
  }
}

}  // namespace
}  // namespace conclave::daemon
