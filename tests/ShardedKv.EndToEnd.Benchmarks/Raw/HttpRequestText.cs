using System.Text;

namespace ShardedKv.EndToEnd.Benchmarks.Raw;

/// <summary>Writes whole requests.</summary>
internal static class HttpRequestText
{
    /// <param name="target">Already escaped.</param>
    /// <param name="header">More header lines, without the last one's end.</param>
    public static byte[] Of(string method, Uri address, string target, ReadOnlySpan<byte> body, string? header = null)
    {
        var head = new StringBuilder()
            .Append(method).Append(' ').Append(PrefixOf(address)).Append(target).Append(" HTTP/1.1\r\n");
        if (!$"\n{header}".Contains("\nHost:", StringComparison.OrdinalIgnoreCase))
        {
            head.Append("Host: ").Append(address.Authority).Append("\r\n");
        }

        if (method is "PUT" or "POST")
        {
            head.Append("Content-Length: ").Append(body.Length).Append("\r\n");
        }

        if (!string.IsNullOrEmpty(header))
        {
            head.Append(header).Append("\r\n");
        }

        var headBytes = Encoding.ASCII.GetBytes(head.Append("\r\n").ToString());
        return [.. headBytes, .. body];
    }

    /// <summary>What stands before each target: the address's path without a slash at its end.</summary>
    public static string PrefixOf(Uri address) => address.AbsolutePath.TrimEnd('/');
}
