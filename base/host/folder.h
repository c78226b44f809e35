/* Folders: a new name is on disk only when its folder is. */
#pragma once

#include <dirent.h>
#include <stdbool.h>
#include <stddef.h>

/* Sync the folder that holds `path`.  0, or -1 with errno. */
int td_folder_sync(const char *path);

/* Make the folder and those above it, mode 0700 and synced; one that is there stays as it is.  0,
 * or -1 with errno: ENOTDIR when something else has the name.  `made` may be NULL. */
int td_folder_make(const char *path, bool *made);

/* Removes a file, or a folder with all that is in it, and follows no symbolic link.  Returns 0, or
 * -1 with errno at the first entry that stays. */
int td_folder_remove(const char *path);

/* Returns the next entry, as readdir does, or NULL.  Sets *cause to errno after an error, and else
 * to 0, so that an error is not taken for the end of the folder. */
const struct dirent *td_folder_next(DIR *folder, int *cause);

/* The running program's path; with a name, that of the file so named in its folder.  False, and
 * "", when it has none or `cap` (>= 1) is too small. */
bool td_program_path(char *out, size_t cap, const char *name);
