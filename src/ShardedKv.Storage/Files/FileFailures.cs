namespace ShardedKv.Storage.Files;

/// <summary>Explains why a place outside the data directory cannot be used.</summary>
internal static class FileFailures
{
    /// <summary>EROFS on Linux.</summary>
    private const int ReadOnlyFileSystem = 30;

    /// <remarks>A service in systemd's sandbox finds a file system read-only although its operator can write there.
    /// </remarks>
    public static string ReasonOf(Exception failure) => failure is IOException { HResult: ReadOnlyFileSystem }
        ? $"{failure.Message}. Under systemd, add the directory to the unit's ReadWritePaths, create it, "
            + "and restart the node"
        : failure.Message;

    /// <summary>Recognizes a Windows path whose backslashes were read as escapes.</summary>
    /// <returns>Null if there is no sign of that.</returns>
    public static string? MistakeIn(string path) =>
        OperatingSystem.IsWindows() && path.Any(sign => sign is < ' ' or '"')
            ? "the path has a control character or a quote, probably because a backslash was read as an escape; "
                + "write / between folders"
            : null;
}
