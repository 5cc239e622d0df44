#include "os/library_twin.hpp"

#include <filesystem>
#include <fstream>
#include <string>

#include <dlfcn.h>
#include <gtest/gtest.h>
#include <link.h>
#include <unistd.h>

namespace bowline::os {
namespace {

std::string path_of_library(const char* name) {
    void* const handle = dlopen(name, RTLD_NOW);
    const link_map* map = nullptr;
    return handle != nullptr && dlinfo(handle, RTLD_DI_LINKMAP, static_cast<void*>(&map)) == 0 ? map->l_name : "";
}

double of_the_program(double value) { return value; }

/// Has loaded a copy of the mathematical library, from a file that a test may replace.
struct LibraryTwinTest : testing::Test {
    void SetUp() override {
        std::filesystem::copy_file(path_of_library("libm.so.6"), file,
                                   std::filesystem::copy_options::overwrite_existing);
        handle = dlopen(file.c_str(), RTLD_NOW);
        ASSERT_NE(handle, nullptr) << file;
        cube_root = reinterpret_cast<double (*)(double)>(dlsym(handle, "cbrt"));
    }
    void TearDown() override {
        if (handle != nullptr) {
            dlclose(handle);
        }
        std::filesystem::remove(file);
    }

    // Beside the test program, since the folder for temporary files may forbid code.
    std::filesystem::path file =
        std::filesystem::read_symlink("/proc/self/exe").replace_filename("twin-" + std::to_string(getpid()) + ".so");
    void* handle = nullptr;
    double (*cube_root)(double) = nullptr;
};

TEST_F(LibraryTwinTest, HasTheLibrarysFunctionsInAnotherPlaceAndNoOthers) {
    const LibraryTwin twin(cube_root);
    EXPECT_NE(twin.counterpart(cube_root), cube_root);
    EXPECT_EQ(twin.counterpart(cube_root)(1000), cube_root(1000));
    EXPECT_EQ(twin.counterpart(of_the_program), &of_the_program);
    EXPECT_EQ(LibraryTwin().counterpart(cube_root), cube_root);
    EXPECT_EQ(LibraryTwin(of_the_program).counterpart(of_the_program), &of_the_program);
}

TEST_F(LibraryTwinTest, LeavesFunctionsWhereTheyAreIfTheFileIsGoneShortOrAnother) {
    std::filesystem::remove(file);
    EXPECT_EQ(LibraryTwin(cube_root).counterpart(cube_root), cube_root);
    std::ofstream(file) << "short";
    EXPECT_EQ(LibraryTwin(cube_root).counterpart(cube_root), cube_root);
    std::filesystem::remove(file);
    std::filesystem::copy_file(path_of_library("libc.so.6"), file);
    EXPECT_EQ(LibraryTwin(cube_root).counterpart(cube_root), cube_root);
}

}  // namespace
}  // namespace bowline::os
