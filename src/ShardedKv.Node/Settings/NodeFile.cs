using System.Text;
using System.Text.Json;
using Hocon;
using ShardedKv.Core.Requests;
using ShardedKv.Storage.Files;

namespace ShardedKv.Node.Settings;

/// <summary>
/// Reads a node's HOCON file with the Hocon package, which knows includes (relative to the file), substitutions and the
/// environment. What comes out is resolved text that Akka's own, smaller HOCON reader takes.
/// </summary>
internal static class NodeFile
{
    /// <param name="overrides">"path=value" each, HOCON on the right; they go before the file, later ones before earlier ones.</param>
    /// <exception cref="NodeSettingsException">The file is not there, or is not HOCON in UTF-8.</exception>
    public static HoconRoot Read(string path, IReadOnlyList<string> overrides)
    {
        var file = Path.GetFullPath(path);
        string text;
        try
        {
            text = Decode(file, File.ReadAllBytes(file));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            var reason = Directory.Exists(file) ? "It is a directory. Name a settings file in it." : failure.Message;
            throw new NodeSettingsException($"The file {file} cannot be read: {reason}", failure);
        }

        return Parse(text, file, overrides);
    }

    private static string Decode(string file, byte[] bytes)
    {
        try
        {
            return StrictText.Decode(bytes);
        }
        catch (DecoderFallbackException invalid)
        {
            throw new NodeSettingsException($"The file {file} is invalid: {invalid.Message}. Save it as UTF-8.");
        }
    }

    private static HoconRoot Parse(string text, string file, IReadOnlyList<string> overrides)
    {
        var lines = overrides.Select(Override);
        var folder = Path.GetDirectoryName(file)!;
        try
        {
            return HoconParser.Parse(
                string.Join('\n', lines.Prepend(text)), (kind, name) => IncludeAsync(kind, name, folder));
        }
        catch (Exception failure) when (failure is HoconParserException or HoconException)
        {
            throw new NodeSettingsException($"The file {file} is invalid: {failure.Message}", failure);
        }
    }

    private static string Override(string text)
    {
        var equals = text.IndexOf('=', StringComparison.Ordinal);
        if (equals < 1)
        {
            throw new NodeSettingsException($"'{text}' is not of the form path=value.");
        }

        // A Windows path is never valid HOCON, and the shells there remove the quotes that would make it so.
        var value = text[(equals + 1)..];
        var isPath = value is ['.' or '\\', '\\', ..] or ['.', '.', '\\', ..]
            || (value is [var drive, ':', '/' or '\\', ..] && char.IsAsciiLetter(drive));
        var line = $"{text[..equals]} = {(isPath ? JsonSerializer.Serialize(value) : value)}";
        try
        {
            HoconParser.Parse(line);
        }
        catch (Exception failure) when (failure is HoconParserException or HoconException)
        {
            throw new NodeSettingsException(
                $"'{text}' is not HOCON: {failure.Message}; put quotes around text with special characters.", failure);
        }

        return line;
    }

    private static async Task<string> IncludeAsync(HoconCallbackType kind, string name, string folder)
    {
        if (kind != HoconCallbackType.File)
        {
            throw new HoconException($"include '{name}': only files can be included");
        }

        if (FileFailures.MistakeIn(name) is { } mistake)
        {
            throw new HoconException($"include '{name}': {mistake}");
        }

        string[] places = [Path.Combine(folder, name), Path.Combine(folder, GivenPath.Of(name).Path)];

        // Empty text is the package's own word for a file that is not there, which only required(...) minds.
        return Array.Find(places, File.Exists) is { } path
            ? Decode(path, await File.ReadAllBytesAsync(path).ConfigureAwait(false))
            : "";
    }
}
