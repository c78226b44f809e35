/* The entry points of all kernels, td_NAME: for nvcc those of the fatbin; for a C compiler
 * functions that run one thread's phase. */
#include "prover/cuda/air.cuh"
#include "prover/cuda/bus.cuh"
#include "prover/cuda/fri.cuh"
#include "prover/cuda/keccak.cuh"
#include "prover/cuda/ntt.cuh"
#include "prover/cuda/poseidon2.cuh"
#include "prover/cuda/scan.cuh"
#include "prover/cuda/trace.cuh"

/* Last: it brings the names of its tables along. */
#include "prover/cuda/calls.cuh"

#ifdef __CUDACC__
/* Of a multiprocessor, at least: left to itself, ptxas spills registers to make room for more. */
#define RESIDENT_THREADS(name)                                                                     \
    (name == GPU_NTT_MIDDLE || name == GPU_INTT_MIDDLE               ? 384                         \
     : name == GPU_CONSTRAINTS || name == GPU_MIX || name == GPU_DOT ? 512                         \
                                                                     : 640)

extern __shared__ uint32_t shared_words[];

#define ENTRY(name, function, arguments, threads, phases)                                          \
    extern "C" __global__ void __launch_bounds__(threads, RESIDENT_THREADS(name) / threads)        \
        td_##function(const __grid_constant__ struct arguments a)                                  \
    {                                                                                              \
        GPU_UNROLLED                                                                               \
        for (uint32_t phase = 0; phase < phases; phase++) {                                        \
            if (phase > 0)                                                                         \
                __syncthreads();                                                                   \
            function(&a, {blockIdx.x, blockIdx.y, threadIdx.x, blockIdx.x * threads + threadIdx.x, \
                          phase, shared_words});                                                   \
        }                                                                                          \
    }
#else
#define ENTRY(name, function, arguments, threads, phases)                                          \
    static void td_##function(const void *a, const struct gpu_thread *t)                           \
    {                                                                                              \
        function(a, *t);                                                                           \
    }
#endif

GPU_KERNEL_LIST(ENTRY)
