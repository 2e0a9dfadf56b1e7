// The entry point of every test program. Written out, since Catch2 2 makes it by a macro and 3 by a library of its own.
#define CATCH_CONFIG_RUNNER
#include "tests/support/catch2.hpp"

int main(int argc, char* argv[]) {
  Catch::Session session;
#if CATCH_VERSION_MAJOR >= 3
  // Tests that fork must run before those that start oneTBB's threads, and recent versions shuffle them by default.
  session.configData().runOrder = Catch::TestRunOrder::Declared;
#else
  // ctest selects a file's tests by a tag. A tag that matches nothing must fail, as it does in version 3.
  session.configData().warnings = Catch::WarnAbout::NoTests;
#endif
  return session.run(argc, argv);
}
