using System.Text.RegularExpressions;

namespace ShardedKv.Storage.Files;

/// <summary>What a path from a setting or an option means. No shell has expanded it.</summary>
/// <remarks>Earlier releases took every path literally. A place where they have put data stays in use, because the
/// node would otherwise start as a healthy, empty store.</remarks>
/// <param name="Path">The path to use. It may be relative.</param>
/// <param name="Warning">Why the path is taken literally; null unless it looks like something else.</param>
/// <param name="Fault">Why the path cannot be used; null if it can.</param>
internal sealed partial record GivenPath(string Path, string? Warning = null, string? Fault = null)
{
    public static GivenPath Of(string text) => Of(
        text,
        Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify),
        OperatingSystem.IsWindows() ? Environment.GetEnvironmentVariable : null,
        HasData);

    /// <param name="home">Empty if the user has no home directory.</param>
    /// <param name="variables">Gives the value of a <c>%NAME%</c>. Null on systems that have no such syntax.</param>
    /// <param name="hasData">Whether a path, taken literally, is a file or a folder that is not empty.</param>
    public static GivenPath Of(string text, string home, Func<string, string?>? variables, Func<string, bool> hasData)
    {
        var meant = Expand(text, home, variables);
        return (meant.Path == text && meant.Fault is null) || !hasData(text) ? meant : new GivenPath(
            text,
            $"'{text}' is taken literally, because {System.IO.Path.GetFullPath(text)} already has data. "
            + "Move that to where it belongs while nothing uses it, and give its full path");
    }

    private static GivenPath Expand(string text, string home, Func<string, string?>? variables)
    {
        if (text.Contains("://", StringComparison.Ordinal))
        {
            return new(text);
        }

        var isAtHome = text is "~" or ['~', '/' or '\\', ..];
        var undefined = variables is null ? null : Variable().Matches(text)
            .FirstOrDefault(match => string.IsNullOrEmpty(variables(match.Groups[1].Value)));
        var fault = text.Contains('\uFFFD', StringComparison.Ordinal) ? "has a character that could not be decoded"
            : ShellWord().Match(text) is { Success: true } word ? $"begins with {word}, which only shells expand"
            : isAtHome && home.Length == 0 ? "begins with ~, but this user has no home directory"
            : undefined is not null ? $"has {undefined}, which is not set in the environment"
            : null;
        if (fault is not null)
        {
            return new(text, Fault: $"'{text}' {fault}; give the full path");
        }

        var path = variables is null ? text : Variable().Replace(text, match => variables(match.Groups[1].Value)!);
        return new(isAtHome ? System.IO.Path.Join(home, path[1..].TrimStart('/', '\\')) : path);
    }

    private static bool HasData(string path)
    {
        try
        {
            return File.Exists(path) || (Directory.Exists(path) && Directory.EnumerateFileSystemEntries(path).Any());
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The folder is there, and may well have data.
            return true;
        }
    }

    [GeneratedRegex(@"%([A-Za-z_][\w()]*)%")]
    private static partial Regex Variable();

    /// <summary>A first folder such as <c>~dave</c>, <c>$HOME</c>, <c>${HOME}</c> or <c>$env:APPDATA</c>.</summary>
    [GeneratedRegex(@"^(~[^/\\]+(?=[/\\])|\$(\{\w+\}|(env:)?[A-Za-z_]\w*)(?=[/\\]|$))")]
    private static partial Regex ShellWord();
}
