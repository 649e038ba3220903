using System.ComponentModel;
using System.Net.Sockets;

namespace ShardedKv.Core.Failures;

/// <summary>Recognizes failures that only say that the process lacked file descriptors, memory or threads. Such a
/// failure says nothing about the data, and the same work can succeed a moment later.</summary>
internal static class ResourceShortage
{
    private const string Descriptors = "the process has run out of file descriptors (too many open files)";
    private const string Memory =
        "the process has run out of memory, or cannot start a thread, which also needs a free file descriptor";

    private const string Library = "a library could not be loaded, usually for lack of file descriptors or memory";

    public static bool IsCauseOf(Exception? failure) => Of(failure) is not null;

    /// <summary>The failure's message for the log, followed by the shortage that caused it, if one did.</summary>
    public static string Describe(Exception failure) =>
        Of(failure) is { } shortage ? $"{failure.Message.TrimEnd()} Cause: {shortage}" : failure.Message;

    /// <returns>What was short, in words; null: neither the failure nor any of its causes is a shortage.</returns>
    public static string? Of(Exception? failure) => failure switch
    {
        null => null,
        OutOfMemoryException => Memory,
        SocketException { SocketErrorCode: SocketError.TooManyOpenSockets } => Descriptors,
        SocketException { SocketErrorCode: SocketError.NoBufferSpaceAvailable } => Memory,
        Win32Exception system and not SocketException when OfErrorCode(system.NativeErrorCode) is { } lack => lack,
        IOException file when OfErrorCode(file.HResult) is { } lack => lack,

        // The runtime reports an assembly that it cannot open as missing, and gives its full name as the file's.
        FileNotFoundException { FileName: { } name } when name.Contains(", Version=", StringComparison.Ordinal) =>
            Library,
        FileLoadException or DllNotFoundException => Library,
        AggregateException all => all.InnerExceptions.Select(Of).FirstOrDefault(static lack => lack is not null),
        _ => Of(failure.InnerException),
    };

    /// <param name="code">An errno of Linux or macOS, or an HRESULT of Windows.</param>
    public static string? OfErrorCode(int code) => unchecked((uint)code) switch
    {
        // ENFILE, EMFILE, ERROR_TOO_MANY_OPEN_FILES.
        23 or 24 or 0x80070004 => Descriptors,

        // ENOMEM, ERROR_NOT_ENOUGH_MEMORY, E_OUTOFMEMORY, ERROR_NO_SYSTEM_RESOURCES.
        12 or 0x80070008 or 0x8007000E or 0x800705AA => Memory,
        _ => null,
    };
}
