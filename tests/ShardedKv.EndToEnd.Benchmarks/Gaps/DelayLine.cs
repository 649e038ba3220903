using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace ShardedKv.EndToEnd.Benchmarks.Gaps;

/// <summary>Makes two tap devices. What is sent through the first arrives at the second after a delay, in order. The
/// line ends when the first device is deleted, and both devices vanish with this process.</summary>
/// <remarks>Not every kernel has netem. The devices offer segmentation offload, as a network card does, so TCP keeps
/// its usual segments and windows, but up to 64 KiB of segments pass as one frame. Passing them one by one would take
/// the processor from the nodes.</remarks>
internal sealed class DelayLine
{
    /// <summary>Further frames are dropped.</summary>
    private const int FramesMax = 20_000;

    private const int FrameBytesMax = 128 * 1024;

    // From linux/if_tun.h: TUNSETIFF with IFF_TAP, IFF_NO_PI and IFF_VNET_HDR, and TUNSETOFFLOAD with TUN_F_CSUM and
    // TUN_F_TSO4.
    private const uint SetInterface = 0x400454ca;
    private const short TapWithOffloadHeader = 0x0002 | 0x1000 | 0x4000;
    private const uint SetOffload = 0x400454d0;
    private const uint ChecksumsAndSegments = 0x01 | 0x02;

    private readonly BlockingCollection<(byte[] Buffer, int Length, long ReadAt)> _frames = new(FramesMax);

    public DelayLine(string entrance, string exit)
    {
        var (input, output) = (OpenTap(entrance), OpenTap(exit));
        new Thread(() => Read(input)) { IsBackground = true, Name = "delay.read" }.Start();
        new Thread(() => Write(output)) { IsBackground = true, Name = "delay.write" }.Start();
    }

    public TimeSpan Delay { get; set; }

    private static FileStream OpenTap(string name)
    {
        var tap = new FileStream("/dev/net/tun", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, 0);

        // A struct ifreq has 16 bytes for the name, and then the flags.
        var request = new byte[40];
        Encoding.ASCII.GetBytes(name, request.AsSpan(0, 15));
        BitConverter.GetBytes(TapWithOffloadHeader).CopyTo(request, 16);
        if (Control(tap.SafeFileHandle, SetInterface, request) != 0
            || Control(tap.SafeFileHandle, SetOffload, ChecksumsAndSegments) != 0)
        {
            var reason = Marshal.GetLastPInvokeErrorMessage();
            tap.Dispose();
            throw new InvalidOperationException($"The tap device {name} cannot be made: {reason}.");
        }

        return tap;
    }

    [DllImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int Control(SafeFileHandle device, nuint request, byte[] argument);

    [DllImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int Control(SafeFileHandle device, nuint request, nuint argument);

    [DllImport("libc", EntryPoint = "usleep")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int Sleep(uint microseconds);

    private void Read(FileStream input)
    {
        var frame = new byte[FrameBytesMax];
        try
        {
            while (input.Read(frame) is > 0 and var length)
            {
                var buffer = ArrayPool<byte>.Shared.Rent(length);
                frame.AsSpan(0, length).CopyTo(buffer);
                _frames.TryAdd((buffer, length, Stopwatch.GetTimestamp()));
            }
        }
        catch (IOException)
        {
            // The device was deleted.
        }

        input.Dispose();
        _frames.CompleteAdding();
    }

    private void Write(FileStream output)
    {
        foreach (var (buffer, length, readAt) in _frames.GetConsumingEnumerable())
        {
            while ((Delay - Stopwatch.GetElapsedTime(readAt)).TotalMicroseconds is >= 1 and var left)
            {
                _ = Sleep((uint)left);
            }

            try
            {
                output.Write(buffer, 0, length);
            }
            catch (IOException)
            {
                // The device is down or was deleted, so the frame is lost.
            }

            ArrayPool<byte>.Shared.Return(buffer);
        }

        output.Dispose();
    }
}
