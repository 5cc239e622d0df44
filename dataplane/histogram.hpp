#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <memory>

namespace bowline::dataplane {

/// Where a duration in nanoseconds is counted in a log-linear histogram, as HdrHistogram has it: exactly up to
/// 2^(kBits + 1) ns, then in 2^kBits buckets an octave. A bucket includes its upper edge, as Prometheus' `le` does.
template <unsigned kBits>
struct LogLinear {
    /// Longer durations are clamped to this: 18 minutes.
    static constexpr std::uint64_t kLargest = (std::uint64_t{1} << 40U) - 1;
    static constexpr std::uint64_t kOctave = std::uint64_t{1} << kBits;
    static constexpr std::size_t kBuckets = kOctave * (40 - kBits + 1) + 1;

    static constexpr std::size_t bucket_of(std::uint64_t ns) {
        if (ns - (2 * kOctave + 1) > INT32_MAX) {  // one comparison for all that is neither tiny nor seconds long
            if (ns <= 2 * kOctave) {
                return ns;
            }
            if (ns > kLargest) [[unlikely]] {
                return kBuckets - 1;
            }
        }
        // Values are told apart by the highest kBits + 1 bits of their predecessor, which are the exponent and the
        // top of the mantissa of a double.
        const auto before = static_cast<double>(static_cast<std::int64_t>(ns - 1));
        return (std::bit_cast<std::uint64_t>(before) >> (52 - kBits)) - (1022 + kBits) * kOctave + 1;
    }
    /// The greatest value of the bucket.
    static constexpr std::uint64_t last_of(std::size_t bucket) {
        return bucket < 2 * kOctave ? bucket : (bucket % kOctave + kOctave) << (bucket / kOctave - 1);
    }
    static constexpr std::uint64_t first_of(std::size_t bucket) { return bucket == 0 ? 0 : last_of(bucket - 1) + 1; }
    static constexpr std::uint64_t middle_of(std::size_t bucket) { return (first_of(bucket) + last_of(bucket)) / 2; }
};

/// A single-threaded histogram of durations in nanoseconds. With kBits = 10, results are within 0.05% of the sample.
/// Memory is fixed at construction (256 KiB with 10 bits), and record() is a shift and an add.
template <unsigned kBits>
class Histogram {
public:
    using Buckets = LogLinear<kBits>;
    /// Larger samples are clamped to this; max() stays exact.
    static constexpr std::uint64_t kLargest = Buckets::kLargest;

    Histogram() : counts_(std::make_unique<std::uint64_t[]>(Buckets::kBuckets)) {}

    void record(std::uint64_t ns) {
        ++counts_[Buckets::bucket_of(ns)];
        ++count_;
        sum_ += ns;
        max_ = std::max(max_, ns);
        min_ = std::min(min_, ns);
    }

    [[nodiscard]] std::uint64_t count() const { return count_; }
    [[nodiscard]] std::uint64_t sum() const { return sum_; }
    [[nodiscard]] std::uint64_t max() const { return max_; }                    ///< exact; 0 without samples
    [[nodiscard]] std::uint64_t min() const { return count_ == 0 ? 0 : min_; }  ///< exact; 0 without samples

    /// The smallest value that at least `percent` of the samples do not exceed; 0 without samples.
    [[nodiscard]] std::uint64_t percentile(double percent) const {
        // 99.9 is not exact in binary: treat a rank within rounding error of an integer as that integer.
        const double exact = percent * static_cast<double>(count_) / 100.0 * (1 - 1e-12);
        const std::uint64_t last = std::max<std::uint64_t>(count_, 1);
        const std::uint64_t rank = std::clamp<std::uint64_t>(static_cast<std::uint64_t>(std::ceil(exact)), 1, last);
        std::uint64_t seen = 0;
        for (std::size_t bucket = 0; bucket < Buckets::kBuckets; ++bucket) {
            seen += counts_[bucket];
            if (seen >= rank) {
                return std::clamp(Buckets::middle_of(bucket), min(), max_);
            }
        }
        return 0;
    }
    /// Samples of at most `ns`. Exact if that is the edge of a bucket, as every power of two is.
    [[nodiscard]] std::uint64_t count_up_to(std::uint64_t ns) const {
        std::uint64_t seen = 0;
        for (std::size_t bucket = 0; bucket < Buckets::kBuckets && Buckets::last_of(bucket) <= ns; ++bucket) {
            seen += counts_[bucket];
        }
        return seen;
    }

private:
    template <unsigned>
    friend class HistogramWords;

    std::unique_ptr<std::uint64_t[]> counts_;
    std::uint64_t count_ = 0;
    std::uint64_t sum_ = 0;
    std::uint64_t max_ = 0;
    std::uint64_t min_ = ~std::uint64_t{0};
};

/// A histogram with one writer and any number of readers, which never block each other. A copy may or may not include
/// concurrent samples. record() costs three loads and two stores.
///
/// It occupies kWords words, `stride` words apart; all zeros means empty. Many histograms can thus be interleaved in
/// untouched memory, and those with similar samples, such as a node's peers, share cache lines and pages.
template <unsigned kBits>
class HistogramWords {
public:
    using Buckets = LogLinear<kBits>;
    static constexpr std::size_t kWords = Buckets::kBuckets + 2;

    HistogramWords(std::uint64_t* first, std::size_t stride) : first_(first), stride_(stride) {}

    void record(std::uint64_t ns, std::uint64_t times = 1) const {
        add(word(kCounts + Buckets::bucket_of(ns)), times);
        add(word(kSum), ns * times);
        if (ns > load(word(kMax))) [[unlikely]] {
            std::atomic_ref(word(kMax)).store(ns, std::memory_order_relaxed);
        }
    }
    /// Writes to no page that was untouched.
    void clear() const {
        for (std::size_t index = 0; index < kWords; ++index) {
            if (load(word(index)) != 0) {
                std::atomic_ref(word(index)).store(0, std::memory_order_relaxed);
            }
        }
    }
    /// Any thread: adds the samples to `out`, whose min() then has only bucket precision.
    void add_to(Histogram<kBits>& out) const {
        std::uint64_t count = 0;
        for (std::size_t bucket = 0; bucket < Buckets::kBuckets; ++bucket) {
            if (const std::uint64_t here = load(word(kCounts + bucket)); here != 0) {
                out.min_ = std::min(out.min_, Buckets::first_of(bucket));
                out.counts_[bucket] += here;
                count += here;
            }
        }
        out.count_ += count;
        out.sum_ += load(word(kSum));
        out.max_ = std::max({out.max_, load(word(kMax)), out.min()});
    }

private:
    static constexpr std::size_t kSum = 0;
    static constexpr std::size_t kMax = 1;
    static constexpr std::size_t kCounts = 2;

    static std::uint64_t load(std::uint64_t& from) { return std::atomic_ref(from).load(std::memory_order_relaxed); }
    static void add(std::uint64_t& to, std::uint64_t value) {
        std::atomic_ref(to).store(load(to) + value, std::memory_order_relaxed);
    }
    [[nodiscard]] std::uint64_t& word(std::size_t index) const { return first_[index * stride_]; }

    std::uint64_t* first_;
    std::size_t stride_;
};

/// A HistogramWords that owns its memory.
template <unsigned kBits>
class SharedHistogram {
public:
    void record(std::uint64_t ns, std::uint64_t times = 1) {
        HistogramWords<kBits>(words_.data(), 1).record(ns, times);
    }
    void add_to(Histogram<kBits>& out) const {
        // Read-only, but C++23 has no atomic_ref to const.
        HistogramWords<kBits>(const_cast<std::uint64_t*>(words_.data()), 1).add_to(out);
    }

private:
    std::array<std::uint64_t, HistogramWords<kBits>::kWords> words_{};
};

}  // namespace bowline::dataplane
