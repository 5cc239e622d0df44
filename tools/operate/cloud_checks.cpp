#include "tools/operate/cloud_checks.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <vector>

#include "dataplane/device/pci_device.hpp"

namespace bowline::tools {
namespace {

namespace fs = std::filesystem;
using dataplane::PciDevice;

bool is_ena(const PciDevice& pci) { return pci.vendor == 0x1D0F && (pci.product == 0xEC20 || pci.product == 0xEC21); }
bool is_gvnic(const PciDevice& pci) { return pci.vendor == 0x1AE0 && pci.product == 0x0042; }
bool is_mana(const PciDevice& pci) { return pci.vendor == 0x1414 && pci.product == 0x00BA; }
bool is_connectx(const PciDevice& pci) { return pci.vendor == 0x15B3; }

bool has_netvsc(const std::string& root) {
    std::error_code ignored;
    for (const fs::directory_entry& device : fs::directory_iterator(root + "/sys/bus/vmbus/devices", ignored)) {
        std::string kind;
        std::ifstream(device.path() / "class_id") >> kind;
        if (kind == "{f8615163-df3e-46c5-913f-f2d2f965ed0e}") {
            return true;
        }
    }
    return false;
}

std::string cloud_advice(const std::string& root, const std::vector<PciDevice>& devices) {
    if (std::ranges::any_of(devices, is_ena)) {
        return "AWS (ENA): use a second network interface and its private address, and open the UDP port in the "
               "security group; within a VPC, mtu = 9001 works";
    }
    if (std::ranges::any_of(devices, is_gvnic)) {
        return "Google Cloud (gVNIC): give the address as a /32 with the subnet's first as 'gateway'; on machine types "
               "of the third generation and later pci: needs DPDK 23.07, and af_packet: works with any";
    }
    if (std::ranges::any_of(devices, is_mana)) {
        return "Azure (MANA): never bind it to vfio-pci, which cuts off every interface; use af_packet: on a second "
               "interface, or a DPDK with the mana driver and mac = \"12:34:56:78:9a:bc\" for each peer";
    }
    if (!has_netvsc(root)) {
        return {};
    }
    return std::ranges::any_of(devices, is_connectx)
               ? "Azure or Hyper-V (NetVSC with a virtual function): leave both with the kernel and name the function "
                 "as pci:ADDRESS; on Azure, give each peer mac = \"12:34:56:78:9a:bc\""
               : "Azure or Hyper-V (NetVSC alone): use af_packet:, or turn on accelerated networking";
}

}  // namespace

Findings check_cloud(const std::string& root, const std::string& card) {
    const std::string folder = root + "/sys/bus/pci/devices";
    std::vector<PciDevice> devices;
    std::error_code ignored;
    for (const fs::directory_entry& entry : fs::directory_iterator(folder, ignored)) {
        devices.push_back(PciDevice::read(entry.path().filename(), folder));
    }
    Findings findings;
    if (const std::string advice = cloud_advice(root, devices); !advice.empty()) {
        findings.push_back({"cloud", Finding::Verdict::good, advice, ""});
    }
    if (const PciDevice used = PciDevice::read(card, folder); is_ena(used) && used.driver == "vfio-pci") {
        findings.push_back({"write combining", Finding::Verdict::slows,
                            "ENA's low-latency queues need it, and vfio-pci has it only with Amazon's patch",
                            "modprobe igb_uio wc_activate=1 && dpdk-devbind.py --bind=igb_uio " + card +
                                " (package dpdk-kmods-dkms)"});
    }
    return findings;
}

}  // namespace bowline::tools
