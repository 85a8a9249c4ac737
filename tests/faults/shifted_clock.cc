/// LD_PRELOAD library that shifts the wall clock by the seconds stored (as an 8-byte number) in the
/// file named by SHIFTED_CLOCK_FILE. It does not allocate: jemalloc reads the clock during startup,
/// which deadlocks with libfaketime because that library allocates.

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <ctime>

extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
  if (::syscall(SYS_clock_gettime, clock, time) != 0) return -1;
  if (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE) return 0;
  static const char* const path = std::getenv("SHIFTED_CLOCK_FILE");
  static const int file = path == nullptr ? -1 : ::open(path, O_RDONLY | O_CLOEXEC);
  std::int64_t seconds = 0;
  if (::pread(file, &seconds, sizeof seconds, 0) > 0) time->tv_sec += seconds;
  return 0;
}
