using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace ShardedKv.Core.Requests;

/// <summary>The labels that tell operators who holds a lock.</summary>
internal static class LockLabels
{
    /// <summary>A lock's row has the label of each waiter, and is rewritten with each of their requests.</summary>
    public const int BytesMax = 128;

    /// <summary>The label of the locks that this process takes without naming one.</summary>
    public static readonly string OfThisProcess =
        string.Create(CultureInfo.InvariantCulture, $"{Environment.MachineName}, process {Environment.ProcessId}");

    /// <summary>The label in UTF-8, cut after the last whole character that fits.</summary>
    public static byte[] BytesOf(string label, int bytesMax = BytesMax)
    {
        Span<byte> bytes = stackalloc byte[bytesMax];
        Utf8.FromUtf16(label, bytes, out _, out var written);
        return bytes[..written].ToArray();
    }

    /// <summary>As much of the label as is kept.</summary>
    public static string Kept(string label, int bytesMax = BytesMax) =>
        Encoding.UTF8.GetString(BytesOf(label, bytesMax));
}
