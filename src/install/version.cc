// The version, from CMake's project().
#include "install/version.h"

namespace dynamod::cli {

std::string version_text() {
  return std::string("dynamod ") + DYNAMOD_VERSION;
}

std::string default_image() {
  return std::string("dynamod:") + DYNAMOD_VERSION;
}

}  // namespace dynamod::cli
