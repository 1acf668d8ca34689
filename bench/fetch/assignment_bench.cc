// Prints the operator's time for one round of orders to a cold fleet with 2,000 files.
#include <chrono>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "protocol/weights/assignment.h"

int main() {
  using namespace dynamod::weights;
  constexpr int kRounds = 50;
  for (const std::size_t workers : {50U, 200U, 800U}) {
    FileBoard board(kFilesMax);
    std::vector<Report> reports(workers,
                                {.found = {.files = kFilesMax, .size_bytes = kModelBytesMax},
                                 .files = std::string(kFilesMax, kFileMissing),
                                 .can_read = true});
    const auto began = std::chrono::steady_clock::now();
    for (int round = 0; round < kRounds; ++round) {
      for (std::size_t worker = 0; worker < workers; ++worker) {
        std::string& files = reports[worker].files;
        const std::string address = std::to_string(worker);
        // Each worker finishes one file between two orders.
        if (const auto read = files.find(kFileClaimed); read != std::string::npos)
          files[read] = kFileVerified;
        board.set(address, files);
        note_claims(board.assign(address, reports[worker], worker), files);
        board.set(address, files);
      }
    }
    const std::chrono::duration<double, std::milli> took = std::chrono::steady_clock::now() - began;
    fmt::print("{} workers: {:.1f} ms for an order to each\n", workers, took.count() / kRounds);
  }
}
