using System.Globalization;
using System.Text;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>Proves that a lock was got: who gets it next has a higher number. Requests carry it (<see cref="KvRequest.Holding"/>), and what is not in the store can compare the numbers itself.</summary>
/// <param name="Lock">The lock's name.</param>
/// <param name="Number">Positive; no two holders of a lock have the same, even if they are the same process.</param>
public readonly record struct LockToken(Key Lock, long Number)
{
    private const string Plain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~/:";

    /// <summary>The number, an @ and the lock's name, such as 1766268845123@backup. Other bytes than letters, digits and -._~/: are written as % and two hexadecimal digits.</summary>
    public override string ToString()
    {
        var text = new StringBuilder(Number.ToString(CultureInfo.InvariantCulture)).Append('@');
        foreach (var b in Lock.Span)
        {
            _ = Plain.Contains((char)b, StringComparison.Ordinal) ? text.Append((char)b) : text.Append(CultureInfo.InvariantCulture, $"%{b:X2}");
        }

        return text.ToString();
    }

    /// <summary>Reads what <see cref="ToString"/> writes.</summary>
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
