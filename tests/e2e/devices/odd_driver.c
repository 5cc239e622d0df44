// For LD_PRELOAD. Makes a veth answer as some drivers do that QEMU has no card for: it tells the number of its queues
// only as sfc does, and has receive rings. ODD_QUEUES and ODD_RING say how many. Each bind of an AF_XDP socket prints
// how many buffers the driver would find.
#include <errno.h>
#include <linux/ethtool.h>
#include <linux/if_xdp.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static unsigned setting(const char* name) {
    const char* const text = getenv(name);
    return text != NULL ? (unsigned)strtoul(text, NULL, 10) : 0;
}

int ioctl(int fd, unsigned long what, struct ifreq* request) {
    void* const command = what == SIOCETHTOOL ? request->ifr_data : NULL;
    switch (command != NULL ? *(unsigned*)command : 0) {
        case ETHTOOL_GCHANNELS:
            errno = EOPNOTSUPP;
            return -1;
        case ETHTOOL_GRXRINGS:
            ((struct ethtool_rxnfc*)command)->data = setting("ODD_QUEUES");
            return 0;
        case ETHTOOL_GRINGPARAM:
            ((struct ethtool_ringparam*)command)->rx_pending = setting("ODD_RING");
            return 0;
        default:
            return (int)syscall(SYS_ioctl, fd, what, request);
    }
}

int bind(int fd, const struct sockaddr* addr, socklen_t len) {
    struct xdp_mmap_offsets layout;
    socklen_t bytes = sizeof layout;
    if (addr->sa_family == AF_XDP && getsockopt(fd, SOL_XDP, XDP_MMAP_OFFSETS, &layout, &bytes) == 0) {
        unsigned* const ring = mmap(NULL, layout.fr.desc, PROT_READ, MAP_SHARED, fd, XDP_UMEM_PGOFF_FILL_RING);
        dprintf(STDERR_FILENO, "bound with %u buffers\n", ring[layout.fr.producer / sizeof *ring]);
        munmap(ring, layout.fr.desc);
    }
    return (int)syscall(SYS_bind, fd, addr, len);
}
