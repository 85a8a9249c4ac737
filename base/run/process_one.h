#pragma once

/// Process 1 of a container inherits every orphan, and gets no signal that it has no handler for.
/// So a program that finds itself as process 1 continues as a child, and leaves a small init
/// behind.

namespace conclave {

/// Returns at once unless this is process 1. Then it returns only in a child. The parent forwards
/// signals to it, reaps orphans, and exits with its exit code. For main(), before any thread.
void leave_process_one_to_init();

}  // namespace conclave
