using System.Text;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client.Logins;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Credentials;

/// <summary>Reads passwords and tokens. A failure is a <see cref="UsageException"/> that never quotes them.</summary>
internal static class SecretInput
{
    /// <summary>A JWT with many groups fits. Longer input is refused, because it is probably the wrong file.</summary>
    private const int CharactersMax = 32 * 1024;

    /// <returns>The input's lines, without a byte order mark and line ends.</returns>
    public static Task<string[]> FromStandardInputAsync(int lines, CancellationToken cancellation) =>
        Task.Run(() => Read("Standard input", Console.OpenStandardInput, lines), cancellation).WaitAsync(cancellation);

    /// <param name="source">Names the file in messages. The path does not, as it could be a misplaced secret.</param>
    public static string FromFile(string source, string path) => Read(source, () => File.OpenRead(path), lines: 1)[0];

    public static string Token(string source, string text) =>
        BearerToken.Parse(text) ?? throw new UsageException($"{source} does not hold a token. {BearerToken.Rule}");

    /// <summary>Reads a password from standard input, or asks for it twice on the terminal.</summary>
    public static async Task<string> NewPasswordAsync(bool isPiped, CancellationToken cancellation)
    {
        if (isPiped)
        {
            return (await FromStandardInputAsync(lines: 1, cancellation).ConfigureAwait(false))[0];
        }

        var password = await PromptAsync("New password", cancellation).ConfigureAwait(false);
        return password == await PromptAsync("Repeat the password", cancellation).ConfigureAwait(false)
            ? password
            : throw new UsageException("The passwords differ. Nothing was changed.");
    }

    /// <summary>Asks on the terminal, without showing what is typed.</summary>
    public static async Task<string> PromptAsync(string label, CancellationToken cancellation)
    {
        if (Console.IsInputRedirected)
        {
            throw new UsageException("There is no terminal to ask for the password. Pipe it in with --password-stdin.");
        }

        // Looking at the keyboard turns the echo off, which must happen before the prompt invites typing.
        _ = Console.KeyAvailable;
        await Console.Error.WriteAsync($"{label}: ", cancellation).ConfigureAwait(false);
        try
        {
            return await Task.Run(ReadHiddenLine, cancellation).WaitAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            await Console.Error.WriteLineAsync(CancellationToken.None).ConfigureAwait(false);
        }
    }

    private static string ReadHiddenLine()
    {
        var text = new StringBuilder();
        while (true)
        {
            switch (Console.ReadKey(intercept: true))
            {
                case { Key: ConsoleKey.Enter } or { Key: ConsoleKey.D, Modifiers: ConsoleModifiers.Control }:
                    return text.Length > 0 ? text.ToString() : throw new UsageException("The password is empty.");
                case { Key: ConsoleKey.Backspace } when text.Length > 0:
                    text.Length -= text.Length > 1 && char.IsLowSurrogate(text[^1]) ? 2 : 1;
                    break;
                case { Key: ConsoleKey.U, Modifiers: ConsoleModifiers.Control }:
                    text.Clear();
                    break;
                case { KeyChar: var typed } when !char.IsControl(typed) && text.Length < CharactersMax:
                    text.Append(typed);
                    break;
            }
        }
    }

    private static string[] Read(string source, Func<Stream> open, int lines)
    {
        var text = new char[CharactersMax + 1];
        int length;
        try
        {
            using var reader = new StrictText(open());
            length = reader.ReadBlock(text);
        }
        catch (DecoderFallbackException)
        {
            throw new UsageException($"{source} must be UTF-8, or UTF-16 with a byte order mark.");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            var isAbsent = failure is FileNotFoundException or DirectoryNotFoundException;
            throw new UsageException($"{source} {(isAbsent ? "does not exist" : "cannot be read")}.");
        }

        var found = new string(text, 0, length).Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        if (length > CharactersMax)
        {
            throw new UsageException($"{source} is too long: the limit is {CharactersMax} characters.");
        }

        return found.Length == lines
            ? found
            : throw new UsageException(
                $"{source} must have {(lines == 1 ? "one line" : $"{lines} lines")}, but it has {found.Length}.");
    }
}
