using System.Runtime.InteropServices;

namespace ShardedKv.Cli.Verbs;

/// <summary>A verb's result, on standard output. What cannot be written there is an error of its own, and no answer of the store.</summary>
internal static class Output
{
    /// <summary>Whoever read standard output has ended, as 'head' does once it has its lines; what is written is lost, and no error. Unknown on Windows.</summary>
    public static bool HasNoReader
    {
        get
        {
            const short errorOrHangUp = 0x8 | 0x10;
            var output = new Polled { Descriptor = 1 };
            return !OperatingSystem.IsWindows() && poll(ref output, 1, 0) > 0 && (output.Seen & errorOrHangUp) != 0;
        }
    }

    /// <exception cref="OutputException">It cannot be written.</exception>
    public static Task LineAsync(string text) => TextAsync(text + Environment.NewLine);

    /// <exception cref="OutputException">It cannot be written.</exception>
    public static Task TextAsync(string text) => WriteAsync(() => Console.Out.WriteAsync(text));

    /// <summary>Writes the bytes as they are.</summary>
    /// <exception cref="OutputException">They cannot be written.</exception>
    public static Task BytesAsync(ReadOnlyMemory<byte> bytes) => WriteAsync(async () =>
    {
        await using var output = Console.OpenStandardOutput();
        await output.WriteAsync(bytes).ConfigureAwait(false);
    });

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int poll(ref Polled descriptors, nuint count, int timeout);

    private static async Task WriteAsync(Func<Task> write)
    {
        try
        {
            await write().ConfigureAwait(false);
        }
        catch (IOException failure)
        {
            throw new OutputException($"The command was carried out, but its result cannot be written to standard output: {failure.Message}");
        }
    }

    /// <summary>pollfd of poll(2).</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Polled
    {
        public int Descriptor;
        public short Wanted;
        public short Seen;
    }
}
