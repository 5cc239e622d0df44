// For LD_PRELOAD. Pauses as a busy machine may: before and after a packet socket is bound, and after a thread is made.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

int bind(int fd, const struct sockaddr* address, socklen_t bytes) {
    const useconds_t pause_us = address->sa_family == AF_PACKET ? 100000 : 0;
    usleep(pause_us);
    const int result = (int)syscall(SYS_bind, fd, address, bytes);
    if (result == 0 && pause_us != 0) {
        dprintf(STDERR_FILENO, "the start is slow\n");
        usleep(pause_us);
    }
    return result;
}

int pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*body)(void*), void* argument) {
    __typeof__(&pthread_create) real = NULL;
    *(void**)&real = dlsym(RTLD_NEXT, "pthread_create");
    const int result = real(thread, attributes, body, argument);
    usleep(400000);
    return result;
}
