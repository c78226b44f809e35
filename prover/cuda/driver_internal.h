/* The part of the CUDA driver API that is used, so that building needs no toolkit.  Where there is
 * one, test_faults.c compares all of this with cuda.h.  Every function returns 0 or an error, as
 * unsigned. */
#pragma once

#include <stddef.h>

struct CUctx_st;
struct CUfunc_st;
struct CUmod_st;
struct CUstream_st;

#define GPU_CU_MAJOR 75u /* attributes: the compute capability */
#define GPU_CU_MINOR 76u
#define GPU_CU_NON_BLOCKING 1u /* of a stream */
#define GPU_CU_NO_MEMORY 2u    /* results */
#define GPU_CU_STUB 34u
#define GPU_CU_NO_DEVICE 100u
#define GPU_CU_BAD_DEVICE 101u
#define GPU_CU_NOT_READY 600u

/* Name behind "cu", version of the symbol, parameters. */
#define GPU_CU_LIST(X)                                                                             \
    X(GetErrorString, , (unsigned, const char **))                                                 \
    X(Init, , (unsigned))                                                                          \
    X(DriverGetVersion, , (int *))                                                                 \
    X(DeviceGet, , (int *, int))                                                                   \
    X(DeviceGetName, , (char *, int, int))                                                         \
    X(DeviceGetAttribute, , (int *, unsigned, int))                                                \
    X(DevicePrimaryCtxRetain, , (struct CUctx_st **, int))                                         \
    X(DevicePrimaryCtxRelease, _v2, (int))                                                         \
    X(CtxSetCurrent, , (struct CUctx_st *))                                                        \
    X(ModuleLoadData, , (struct CUmod_st **, const void *))                                        \
    X(ModuleGetFunction, , (struct CUfunc_st **, struct CUmod_st *, const char *))                 \
    X(ModuleUnload, , (struct CUmod_st *))                                                         \
    X(MemGetInfo, _v2, (size_t *, size_t *))                                                       \
    X(MemAlloc, _v2, (unsigned long long *, size_t))                                               \
    X(MemFree, _v2, (unsigned long long))                                                          \
    X(MemAllocHost, _v2, (void **, size_t))                                                        \
    X(MemFreeHost, , (void *))                                                                     \
    X(MemHostRegister, _v2, (void *, size_t, unsigned))                                            \
    X(MemHostUnregister, , (void *))                                                               \
    X(StreamCreate, , (struct CUstream_st **, unsigned))                                           \
    X(StreamQuery, , (struct CUstream_st *))                                                       \
    X(StreamDestroy, _v2, (struct CUstream_st *))                                                  \
    X(MemcpyHtoDAsync, _v2, (unsigned long long, const void *, size_t, struct CUstream_st *))      \
    X(MemcpyDtoHAsync, _v2, (void *, unsigned long long, size_t, struct CUstream_st *))            \
    X(MemcpyDtoDAsync, _v2,                                                                        \
      (unsigned long long, unsigned long long, size_t, struct CUstream_st *))                      \
    X(MemsetD32Async, , (unsigned long long, unsigned, size_t, struct CUstream_st *))              \
    X(LaunchKernel, ,                                                                              \
      (struct CUfunc_st *, unsigned, unsigned, unsigned, unsigned, unsigned, unsigned, unsigned,   \
       struct CUstream_st *, void **, void **))
