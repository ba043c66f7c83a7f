/**
 * What kernels are compiled for ahead of time. `architecture` is that of a device whose kernels the
 * target gets: PTX has those of sm_80, and all of AMD's devices have the same.
 */
export const TARGETS = Object.freeze([
  { name: 'sm_80', platform: 'cuda', architecture: 'sm_80' },
  { name: 'sm_90a', platform: 'cuda', architecture: 'sm_90' },
  { name: 'compute_80', platform: 'cuda', architecture: 'sm_80' },
  { name: 'gfx90a', platform: 'rocm', architecture: 'gfx90a' },
  { name: 'gfx942', platform: 'rocm', architecture: 'gfx90a' },
  { name: 'gfx1100', platform: 'rocm', architecture: 'gfx90a' },
]);

/** NUMERICS-N2, as native/core/cuda/platform.cc has it; a device refuses other options. */
export const ROUNDING = Object.freeze({
  cuda: ['--fmad=false', '--ftz=false', '--prec-div=true', '--prec-sqrt=true'],
  rocm: [
    '-ffp-contract=off', '-fno-fast-math', '-fno-gpu-flush-denormals-to-zero',
    '-fhip-fp32-correctly-rounded-divide-sqrt',
  ],
});
