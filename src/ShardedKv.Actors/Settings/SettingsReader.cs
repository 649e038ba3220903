using Akka.Configuration;
using Hocon;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Settings;

/// <summary>Reads one section's values within their ranges; every error names the full path.</summary>
/// <remarks>Numbers, sizes and durations are read from their text as HOCON has them: Akka's own getters take fewer spellings.</remarks>
/// <param name="isSectionOnly">Whether the config is the section's contents, not what the section stands in.</param>
internal sealed class SettingsReader(Config config, string section, bool isSectionOnly = false)
{
    public string Path(string key) => $"{section}.{key}";

    public int Int(string key, int min, int max)
    {
        var value = Long(key, min, max, text => HoconUnits.Integer(text, long.MinValue, long.MaxValue, "a whole number"));
        return (int)value;
    }

    public long Bytes(string key, long min, long max) => Long(key, min, max, HoconUnits.Size);

    public TimeSpan Duration(string key)
    {
        var value = Read(key, c => HoconUnits.Duration(c.GetString(Place(key), null), allowInfinite: false));
        return value > TimeSpan.Zero ? value : throw new SettingsException(
            Path(key), $"must be more than 0, but is {value}");
    }

    /// <returns>Null for auto.</returns>
    public TimeSpan? DurationOrAuto(string key) => OneOf<TimeSpan?>(
        key, "auto or a duration of more than 0, such as 1s", text => text == "auto" ? null : Duration(key));

    public string Text(string key) => Read(key, c => c.GetString(Place(key), string.Empty))?.Trim()
        ?? throw new SettingsException(Path(key), "must be a single value, not a list, a section or null");

    /// <summary>Reads the path of a file or a directory, and expands it. It is empty if the setting is.</summary>
    public string FilePath(string key) => PathSettings.Expand(Path(key), Text(key));

    /// <summary>Reads a setting that also takes words, which an error then has to name.</summary>
    /// <param name="allowed">All that the setting takes, such as "auto, or a number".</param>
    public T OneOf<T>(string key, string allowed, Func<string, T> read)
    {
        var text = Text(key);
        try
        {
            return read(text);
        }
        catch (SettingsException)
        {
            throw new SettingsException(Path(key), $"must be {allowed}, but is '{text}'");
        }
    }

    /// <summary>on or off.</summary>
    public bool Switch(string key) => Text(key).ToLowerInvariant() switch
    {
        "on" or "true" or "yes" => true,
        "off" or "false" or "no" => false,
        _ => throw new SettingsException(Path(key), $"must be on or off, but is '{Text(key)}'"),
    };

    public IReadOnlyList<string> List(string key) => Read(key, c => c.GetStringList(Place(key))).ToArray();

    public static NodeName Name(string path, string text) =>
        text.Length is >= 1 and <= 64 && text.All(IsOfName)
            ? new NodeName(text)
            : throw new SettingsException(
                path, $"'{text}' is not a valid node name: use 1 to 64 letters, digits, '-' or '_'");

    /// <summary>The name of a Kubernetes node is a valid zone.</summary>
    /// <returns>Empty when none is named.</returns>
    public static string Zone(string path, string text) =>
        text.Length <= 253 && text.All(character => IsOfName(character) || character == '.')
            ? text
            : throw new SettingsException(
                path, $"'{text}' is not a valid zone: use up to 253 letters, digits, '.', '-' or '_'");

    private static bool IsOfName(char character) => char.IsAsciiLetterOrDigit(character) || character is '-' or '_';

    private string Place(string key) => isSectionOnly ? key : Path(key);

    private long Long(string key, long min, long max, Func<string?, long> read)
    {
        var value = Read(key, c => read(c.GetString(Place(key), null)));
        return value >= min && value <= max
            ? value
            : throw new SettingsException(Path(key), $"must be {min} to {max}, but is {value}");
    }

    private T Read<T>(string key, Func<Config, T> read)
    {
        if (!config.HasPath(Place(key)))
        {
            throw new SettingsException(Path(key), "is missing");
        }

        try
        {
            return read(config);
        }
        catch (Exception unreadable) when (unreadable is not SettingsException)
        {
            throw new SettingsException(Path(key), $"cannot be read: {unreadable.Message}");
        }
    }
}
