#pragma once

namespace troupe::tools {

/// Waits until all actors of this process have exited. If some hang, logs them and exits the process with status 1.
void await_actor_exits();

} // namespace troupe::tools
