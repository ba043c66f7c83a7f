/**
 * What decides on a machine which tests are skipped. A case-count ratchet on executed tests holds
 * only where everything is present that was present when the counts were taken.
 */
import { spawnSync } from 'node:child_process';
import { isAddonBuilt } from '../bootstrap/addon.mjs';
import { isStandaloneNode } from '../bundle/pack.mjs';
import { cpuFlags, libraryPath, namesIn } from '../doctor/system.mjs';

const runs = (command, ...args) => spawnSync(command, args, { stdio: 'ignore' }).status === 0;

/** How to get what is missing and can be installed. */
export const REMEDIES = Object.freeze({
  compiler: 'apt-get install g++ cmake, then npm run build',
  addon: 'npm run build with a C++ compiler; .bootstrap/addon.log says why the last one failed',
  etcd: 'apt-get install etcd-server',
  opencl: 'apt-get install ocl-icd-libopencl1 pocl-opencl-icd',
  openssl: 'apt-get install openssl',
  spirvTools: 'apt-get install spirv-tools',
  standaloneNode: 'a Node from nodejs.org, which needs no shared libraries of its own',
  vulkan: 'apt-get install libvulkan1 mesa-vulkan-drivers',
  vulkanValidation: 'apt-get install vulkan-validationlayers',
});

const hasOpencl = () =>
  libraryPath('libOpenCL.so.1') !== undefined && namesIn('/etc/OpenCL/vendors').length > 0;

const vulkanFiles = (folder) => namesIn(`/usr/share/vulkan/${folder}`);
const hasVulkan = () =>
  libraryPath('libvulkan.so.1') !== undefined && vulkanFiles('icd.d').length > 0;

/** Names of the capabilities of this checkout on this machine, sorted. */
export function capabilities(root) {
  const flags = cpuFlags();
  const present = {
    addon: isAddonBuilt(root),
    amx: flags.has('amx_bf16'),
    avx2: flags.has('avx2') && flags.has('fma'),
    avx512: flags.has('avx512f'),
    avx512bf16: flags.has('avx512_bf16'),
    compiler: runs('g++', '--version'),
    etcd: runs('etcd', '--version'),
    linux: process.platform === 'linux',
    opencl: hasOpencl(),
    openssl: runs('openssl', 'version'),
    spirvTools: runs('spirv-val', '--version'),
    standaloneNode: isStandaloneNode(),
    vulkan: hasVulkan(),
    vulkanValidation: vulkanFiles('explicit_layer.d').includes('VkLayer_khronos_validation.json'),
  };
  return Object.keys(present).filter((name) => present[name]).toSorted();
}
