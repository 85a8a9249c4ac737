// The precompiled header for tests.

#include <gtest/gtest.h>

#include "cmake/precompiled_library.h"
