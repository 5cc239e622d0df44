#include "dataplane/dpdk/eal/import_table.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <set>
#include <utility>

#include <elf.h>
#include <link.h>
#include <sys/mman.h>
#include <unistd.h>

#include "processor/processor.hpp"

namespace bowline::dataplane::dpdk {
namespace {

/// A loaded program or library (System V ABI, "Dynamic Linking").
class LoadedObject {
public:
    explicit LoadedObject(const dl_phdr_info& info)
        : base_(info.dlpi_addr), path_(info.dlpi_name), segments_(info.dlpi_phdr, info.dlpi_phnum) {}

    [[nodiscard]] std::uintptr_t base() const { return base_; }
    [[nodiscard]] std::string_view file() const { return path_.substr(path_.rfind('/') + 1); }

    [[nodiscard]] bool redirect(std::span<const Redirection> redirections) const {
        const auto* const symbols = table<Elf64_Sym>(DT_SYMTAB);
        const auto* const names = table<char>(DT_STRTAB);
        bool done = true;
        for (const auto& [where, bytes] : {std::pair(DT_JMPREL, DT_PLTRELSZ), std::pair(DT_RELA, DT_RELASZ)}) {
            for (const Elf64_Rela& import : std::span(table<Elf64_Rela>(where), entry(bytes) / sizeof(Elf64_Rela))) {
                if (!processor::is_import_relocation(ELF64_R_TYPE(import.r_info))) {
                    continue;
                }
                const std::string_view name = names + symbols[ELF64_R_SYM(import.r_info)].st_name;
                if (const auto found = std::ranges::find(redirections, name, &Redirection::symbol);
                    found != redirections.end()) {
                    done = write(base_ + import.r_offset, found->replacement) && done;
                }
            }
        }
        return done;
    }

private:
    /// Of the dynamic section; 0 if absent.
    [[nodiscard]] std::uintptr_t entry(Elf64_Sxword tag) const {
        const auto segment = std::ranges::find(segments_, Elf64_Word{PT_DYNAMIC}, &Elf64_Phdr::p_type);
        if (segment == segments_.end()) {
            return 0;
        }
        const auto* at = reinterpret_cast<const Elf64_Dyn*>(base_ + segment->p_vaddr);
        while (at->d_tag != tag && at->d_tag != DT_NULL) {
            ++at;
        }
        return at->d_tag == tag ? at->d_un.d_val : 0;
    }

    /// The dynamic linker has added the base only if the section is writable.
    template <typename Entry>
    [[nodiscard]] const Entry* table(Elf64_Sxword tag) const {
        const std::uintptr_t address = entry(tag);
        return reinterpret_cast<const Entry*>(address < base_ ? base_ + address : address);
    }

    [[nodiscard]] bool write(std::uintptr_t slot, void* function) const {
        const auto page_bytes = static_cast<std::uintptr_t>(sysconf(_SC_PAGESIZE));
        const auto page_of = [&](std::uintptr_t address) { return address & ~(page_bytes - 1); };
        // The dynamic linker protects whole pages of this segment, rounding both ends down.
        const bool is_protected = std::ranges::any_of(segments_, [&](const Elf64_Phdr& segment) {
            const std::uintptr_t begin = base_ + segment.p_vaddr;
            return segment.p_type == PT_GNU_RELRO && slot >= page_of(begin) && slot < page_of(begin + segment.p_memsz);
        });
        void* const page = reinterpret_cast<void*>(page_of(slot));
        if (is_protected && mprotect(page, page_bytes, PROT_READ | PROT_WRITE) != 0) {
            return false;
        }
        std::atomic_ref(*reinterpret_cast<void**>(slot)).store(function);
        return !is_protected || mprotect(page, page_bytes, PROT_READ) == 0;
    }

    std::uintptr_t base_;
    std::string_view path_;
    std::span<const Elf64_Phdr> segments_;
};

/// `visit` runs under the dynamic linker's lock, which keeps the object loaded.
void for_each_object(std::function<void(const LoadedObject&)> visit) {
    dl_iterate_phdr(
        [](dl_phdr_info* info, std::size_t /*bytes*/, void* function) {
            (*static_cast<decltype(visit)*>(function))(LoadedObject(*info));
            return 0;
        },
        &visit);
}

}  // namespace

bool redirect_imports(std::span<const Redirection> redirections, std::string_view prefix) {
    static std::mutex mutex;
    static auto* const treated = new std::set<std::uintptr_t>;  // never destroyed: threads outlive static destruction
    const std::lock_guard lock(mutex);
    bool done = true;
    for_each_object([&](const LoadedObject& object) {
        if (!treated->contains(object.base()) && object.file().starts_with(prefix)) {
            done = object.redirect(redirections) && done;
            treated->insert(object.base());
        }
    });
    return done;
}

}  // namespace bowline::dataplane::dpdk
