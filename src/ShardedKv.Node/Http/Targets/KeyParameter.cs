using System.Buffers.Text;
using ShardedKv.Core.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>Keys in the query of what many keys are asked for: percent-encoded bytes or, with 64 behind the parameter's name, base64url.</summary>
internal static class KeyParameter
{
    /// <param name="word">The name without its 64.</param>
    public static bool Names(string given, out string word)
    {
        var isKey = given is QueryNames.Key or QueryNames.Key64 or QueryNames.Prefix or QueryNames.Prefix64
            or QueryNames.From or QueryNames.From64 or QueryNames.To or QueryNames.To64
            or QueryNames.After or QueryNames.After64;
        word = isKey ? given.TrimEnd('6', '4') : given;
        return isKey;
    }

    /// <param name="key">Null: there is no text, and so no bound.</param>
    public static Problem? Read(string given, byte[] value, out Key? key)
    {
        key = null;
        if (given.EndsWith("64", StringComparison.Ordinal))
        {
            if (!Base64Url.IsValid(value))
            {
                return RequestProblems.MalformedBase64(given);
            }

            value = Base64Url.DecodeFromUtf8(value);
        }

        if (value.Length > 0)
        {
            if (!Key.TryOf(value, out var read))
            {
                return RequestProblems.KeyTooLong(Key.BytesMax);
            }

            key = read;
        }

        return null;
    }

    public static KeyRange Narrow(KeyRange range, string word, Key key) => range.Intersect(word switch
    {
        QueryNames.Key => KeyRange.Only(key),
        QueryNames.Prefix => KeyRange.Prefix(key),
        QueryNames.From => new KeyRange(key, null),
        QueryNames.To => new KeyRange(null, key),
        _ => throw new ArgumentException($"'{word}' is not a key parameter.", nameof(word)),
    });
}
