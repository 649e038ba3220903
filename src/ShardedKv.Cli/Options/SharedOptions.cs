using System.Buffers.Text;
using System.CommandLine;
using System.Text;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Keys;

namespace ShardedKv.Cli.Options;

/// <summary>Options and arguments that several verbs take, and how their values are read.</summary>
internal static class SharedOptions
{
    public static Argument<string> Key() => new("key")
    {
        Description = "The key, as UTF-8 text. If it begins with a dash, put -- before it.",
    };

    public static Option<bool> Key64() => new("--key64")
    {
        Description = "The key is given in base64url (RFC 4648 §5), for keys that are not text.",
    };

    public static Option<string> Timeout(string description, string @default = "30s") => new("--timeout")
    {
        Description = description,
        DefaultValueFactory = _ => @default,
        HelpName = "duration",
    };

    public static Option<string[]> Set() => new("--set", "-s")
    {
        Description = "Override a setting, such as sharded-kv.request.deadline=5s. May be repeated.",
        DefaultValueFactory = _ => [],
        HelpName = "path=value",
    };

    /// <summary>It becomes a header.</summary>
    /// <exception cref="UsageException">It cannot be one.</exception>
    public static string IdempotencyKey(string option, string text) =>
        text.Length is > 0 and <= 255 && text.All(letter => letter is >= '!' and <= '~')
            ? text
            : throw new UsageException($"{option} takes 1 to 255 visible ASCII characters.");

    /// <summary>The keys within all of the given bounds. An empty prefix is no bound.</summary>
    /// <exception cref="UsageException">A bound is not a valid key.</exception>
    public static KeyRange RangeOf(string? prefix, string? from, string? to, bool base64)
    {
        var prefixed = prefix is { Length: > 0 } ? KeyRange.Prefix(KeyOf(prefix, base64)) : KeyRange.All;
        return prefixed.Intersect(new KeyRange(Bound(from), Bound(to)));

        Key? Bound(string? text) => text is null ? null : KeyOf(text, base64);
    }

    /// <exception cref="UsageException">The key is empty, too long, or not base64url.</exception>
    public static Key KeyOf(string text, bool base64)
    {
        if (base64 && !Base64Url.IsValid(text))
        {
            throw new UsageException($"'{text}' is not base64url.");
        }

        var bytes = base64 ? Base64Url.DecodeFromChars(text) : Encoding.UTF8.GetBytes(text);
        return bytes.Length == 0 ? throw new UsageException("The key is empty; a key must have at least one byte.")
            : Core.Keys.Key.TryOf(bytes, out var key) ? key

            // Scripts know it as the node's refusal.
            : throw new UsageException(
                $"The key is too large: it has {bytes.Length} bytes, and the limit is {Core.Keys.Key.BytesMax}.",
                ExitCode.Refused);
    }
}
