# Builds the examples against an installed Bowline, as a program of yours would be built: pkg-config knows the rest.
#
#   make                      with the shared library
#   make STATIC=--static      with the archive, and DPDK's drivers in the program
#   make matching_engine_test with GoogleTest and the simulated world
CFLAGS ?= -O2
CXXFLAGS ?= -O2

cpp_programs = greet hello matching_engine order_gateway poll_loop request_reply
flags := $(shell pkg-config --cflags bowline)
libs := $(shell pkg-config $(STATIC) --libs bowline)

all: $(cpp_programs) hello-c market_data

$(cpp_programs): %: %.cpp
	$(CXX) -std=c++20 $(CXXFLAGS) $(flags) -o $@ $< $(LDFLAGS) $(libs)

matching_engine: matching_engine.hpp
matching_engine_test: matching_engine_test.cpp matching_engine.hpp
	$(CXX) -std=c++20 $(CXXFLAGS) -o $@ $< $(LDFLAGS) $(shell pkg-config --cflags --libs bowline-testing gtest_main)

hello-c: c/hello.c
	$(CC) -std=c11 $(CFLAGS) $(flags) -o $@ $< $(LDFLAGS) $(libs)

market_data: market_data/market_data
market_data/market_data: $(wildcard market_data/*.cpp market_data/*.hpp)
	$(CXX) -std=c++20 $(CXXFLAGS) $(flags) -o $@ $(filter %.cpp,$^) $(LDFLAGS) $(libs)

clean:
	rm -f $(cpp_programs) matching_engine_test hello-c market_data/market_data

.PHONY: all clean market_data
