/* The calls that change the files of storage/files.h, which a faulty disk replaces. */
#pragma once

#include "storage/files.h"

/* Each returns -1 with errno after a failure. */
struct store_file_system {
    int (*open)(const char *path, bool empty);
    int (*write)(int fd, struct td_bytes bytes, uint64_t offset);
    int (*sync)(int fd);
    int (*sync_folder)(const char *folder);
    int (*remove)(const char *path);
};

/* The system's own, until somebody replaces them before any thread writes. */
extern struct store_file_system store_file_system;
