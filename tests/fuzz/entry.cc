// libFuzzer's way into a target.

#include <cstddef>
#include <cstdint>

#include "tests/fuzz/input.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto only_target = conclave::fuzz::targets().begin()->second;
  only_target({reinterpret_cast<const char*>(data), size});
  return 0;
}
