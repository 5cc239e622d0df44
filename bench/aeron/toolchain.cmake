# Aeron's static library goes into a shared one. The second option lets the compiler inline as it does in a program.
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
add_compile_options(-fno-semantic-interposition)
