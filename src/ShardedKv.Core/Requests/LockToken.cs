using System.Globalization;
using System.Text;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>
/// A fencing token, which the store issues each time a lock is granted. Pass it as <see cref="KvRequest.Holding"/>.
/// Other systems can fence too, by refusing a lower <see cref="Number"/> than the highest that they have seen.
/// </summary>
/// <param name="Lock">The lock's name.</param>
/// <param name="Number">
/// A positive number that is higher each time the lock is granted, even to the same holder.
/// </param>
public readonly record struct LockToken(Key Lock, long Number)
{
    private const string Plain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~/:";

    /// <summary>This node knows that the token is not the current holder's. Shards reject a new request with it, but
    /// still give a retry its remembered reply. It is not encoded, so only the node's own router sees it.</summary>
    internal bool IsRefuted { get; init; }

    /// <summary>
    /// Formats the token as the number, <c>@</c> and the lock's name, such as <c>12@backup</c>. Bytes of the name other
    /// than ASCII letters, digits and <c>-._~/:</c> are percent-encoded.
    /// </summary>
    public override string ToString()
    {
        var text = new StringBuilder(Number.ToString(CultureInfo.InvariantCulture)).Append('@');
        foreach (var b in Lock.Span)
        {
            _ = Plain.Contains((char)b, StringComparison.Ordinal) ? text.Append((char)b) : text.Append(CultureInfo.InvariantCulture, $"%{b:X2}");
        }

        return text.ToString();
    }

    /// <summary>Parses the text that <see cref="ToString"/> produces.</summary>
    /// <returns>False if the text is not a valid token.</returns>
    public static bool TryParse(string? text, out LockToken token)
    {
        token = default;
        var at = text?.IndexOf('@', StringComparison.Ordinal) ?? -1;
        if (at < 1 || !long.TryParse(text.AsSpan(0, at), NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number == 0)
        {
            return false;
        }

        var name = new List<byte>();
        var encoded = Encoding.UTF8.GetBytes(text![(at + 1)..]);
        for (var i = 0; i < encoded.Length; i++)
        {
            if (encoded[i] != '%')
            {
                name.Add(encoded[i]);
            }
            else if (i + 2 < encoded.Length && byte.TryParse(encoded.AsSpan(i + 1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var b))
            {
                name.Add(b);
                i += 2;
            }
            else
            {
                return false;
            }
        }

        if (!Key.TryOf(name.ToArray(), out var key))
        {
            return false;
        }

        token = new LockToken(key, number);
        return true;
    }
}
