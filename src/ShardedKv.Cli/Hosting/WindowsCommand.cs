namespace ShardedKv.Cli.Hosting;

/// <summary>Finds a command as the shells of Windows do. The system itself adds only ".exe" to a name, although many
/// tools, such as npm, are batch files.</summary>
internal static class WindowsCommand
{
    /// <summary>Windows runs a batch file through cmd, which interprets these wherever they are.</summary>
    private const string SignsOfCmd = "&|<>^%\"\r\n";

    private static readonly string[] BatchEndings = [".bat", ".cmd"];

    /// <exception cref="InvalidOperationException">An argument would not arrive as it is.</exception>
    public static string ProgramOf(string[] command)
    {
        var path = Environment.GetEnvironmentVariable("PATH") ?? "";
        var folders = Path.GetFileName(command[0]) == command[0] ? path.Split(';').Prepend("") : [""];
        var candidates = folders.SelectMany(
            _ => BatchEndings.Prepend(".exe"), (folder, ending) => Path.Combine(folder, command[0] + ending));
        var program = candidates.FirstOrDefault(File.Exists) is { } found && IsBatch(found)
            ? Path.GetFullPath(found)
            : command[0];
        return IsBatch(program) && command.Skip(1).Any(argument => argument.Any(SignsOfCmd.Contains))
            ? throw new InvalidOperationException(
                "It is a batch file, so cmd would interpret the signs & | < > ^ % \" in its arguments. Pass such "
                + "text in an environment variable, or put 'cmd /c' before the command if that is what you mean.")
            : program;
    }

    /// <summary>Windows ignores dots and spaces at the end of a name.</summary>
    private static bool IsBatch(string program) =>
        BatchEndings.Contains(Path.GetExtension(program.TrimEnd('.', ' ')), StringComparer.OrdinalIgnoreCase);
}
