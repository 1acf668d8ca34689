// What a process that keeps running takes for itself.
#include "base/system/process_doors.h"

namespace dynamod::cli {
namespace {

TEST(ProcessDoors, MayOpenAsManyFilesAsTheSystemAllows) {
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit usual{.rlim_cur = 256, .rlim_max = before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &usual), 0);
  {
    const ProcessDoors doors(LogLevel::kWarning);
    rlimit now{};
    ::getrlimit(RLIMIT_NOFILE, &now);
    EXPECT_EQ(now.rlim_cur, before.rlim_max);
    EXPECT_EQ(doors.open_files.given().rlim_cur, 256) << "for the programs that it starts";
  }
  ::setrlimit(RLIMIT_NOFILE, &before);
}

}  // namespace
}  // namespace dynamod::cli
