// Rows as they stand on the documentation page.
#include "ui/table_text.h"

namespace dynamod::cli {
namespace {

std::string text(std::string_view table) {
  return table_text(decode_json(table).value().as_object());
}

TEST(TableText, LooksAsKubectlPrintsIt) {
  EXPECT_EQ(
      text(R"({"columnDefinitions":[{"name":"Name","priority":0},{"name":"Total"},{"name":"Ready"},
                     {"name":"Model","priority":1},{"name":"Age"}],
                     "rows":[{"cells":["my-lora",2,2,"x","30s"]}]})"),
      "NAME      TOTAL   READY   AGE\n"
      "my-lora   2       2       30s\n");
}

TEST(TableText, NothingIsPrintedWithoutRows) {
  EXPECT_EQ(text(R"({"columnDefinitions":[{"name":"Name"}],"rows":[]})"), "");
}

TEST(TableText, AbsentCellsAreEmpty) {
  EXPECT_EQ(text(R"({"columnDefinitions":[{"name":"Name"},{"name":"A"},{"name":"B"}],
                     "rows":[{"cells":["x",null]}]})"),
            "NAME   A     B\n"
            "x            \n");
}

}  // namespace
}  // namespace dynamod::cli
