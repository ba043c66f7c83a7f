"""PyTorch's side of the attention suite: scaled_dot_product_attention by the fastest of its fused
backends, with results in bf16. The argument is the work, as JSON."""
import json
import sys
import time

from harness import answer, mix, numpy, torch

PERIOD = 65521
ERROR_LIMIT = 0.01
BACKENDS = ("FLASH_ATTENTION", "CUDNN_ATTENTION", "EFFICIENT_ATTENTION")


def operands(seed, parts, work):
    """The numbers of child/bf16.ts; each part is (batch, heads, tokens, depth)."""
    shape = (work["batch"], work["tokens"], parts, work["heads"], work["depth"])
    period = (mix(seed, numpy.arange(PERIOD)) >> 24).astype(numpy.float32) / 128 - 1
    values = torch.from_numpy(numpy.resize(period, shape)).bfloat16().cuda()
    return [part.contiguous().transpose(1, 2) for part in values.unbind(2)]


def expected_of(qkv, gradient):
    """Output and gradients of the last head of the last sequence, in f64."""
    q, k, v = (part[-1, -1].detach().double().requires_grad_() for part in qkv)
    scores = q @ k.T * q.shape[1] ** -0.5
    unseen = torch.ones_like(scores).triu(1).bool()
    output = scores.masked_fill(unseen, float("-inf")).softmax(1) @ v
    return [output, *torch.autograd.grad(output, (q, k, v), gradient[-1, -1].double())]


def timed(passes, run):
    torch.cuda.synchronize()
    start = time.perf_counter()
    for _ in range(passes):
        result = run()
    torch.cuda.synchronize()
    return time.perf_counter() - start, result


def serve(work):
    from torch.nn.attention import SDPBackend, sdpa_kernel
    attend = torch.nn.functional.scaled_dot_product_attention
    qkv = [part.requires_grad_() for part in operands(1, 3, work)]
    (gradient,) = operands(2, 1, work)
    expected, passes = expected_of(qkv, gradient), work["passes"]

    def sample(backend):
        cpu = time.process_time()
        with sdpa_kernel(getattr(SDPBackend, backend)):
            forward, output = timed(passes, lambda: attend(*qkv, is_causal=True))
            backward, gradients = timed(
                passes, lambda: torch.autograd.grad(output, qkv, gradient, retain_graph=True))
        cpu = time.process_time() - cpu
        errors = [((found[-1, -1].double() - exact).norm() / exact.norm()).item()
                  for found, exact in zip([output, *gradients], expected)]
        right = all(error <= ERROR_LIMIT for error in errors)
        return {"seconds": forward + backward, "cpuSeconds": cpu,
                "completed": passes if right else 0, "check": f"error {max(errors):.1e}",
                "figures": {"forward": forward, "backward": backward}}

    seconds = {}
    for backend in BACKENDS:
        try:
            seconds[backend] = min(sample(backend)["seconds"] for _ in range(2))
        except RuntimeError as refusal:  # not every card and build has each
            print(f"{backend}: {refusal}", file=sys.stderr)
    if not seconds:
        return answer({"refused": "no fused attention runs on this card"})
    best = min(seconds, key=seconds.get)
    answer({"ready": True, "note": f"PyTorch {torch.__version__}, {best}"})
    for _ in sys.stdin:
        answer(sample(best))


if __name__ == "__main__":
    if torch.cuda.is_available() and torch.__version__ >= "2.3":
        serve(json.loads(sys.argv[1]))
    else:
        answer({"skipped": "an NVIDIA GPU, and pip install 'torch>=2.3' numpy"})
