using System.Globalization;
using System.Text;
using Hocon;

namespace ShardedKv.Cli.Up;

/// <summary>What a cluster is made with and keeps: written beside its data, so that the next start needs no options.</summary>
/// <param name="Groups">A number, or "auto".</param>
/// <param name="IsSecure">Once it is set it stays, so that a forgotten option does not turn TLS off.</param>
internal sealed record ClusterShape(int Nodes, int Shards, string Groups, bool IsSecure = false)
{
    /// <summary>They come after the other nodes. Unlike the rest of the shape, a later start may change this.</summary>
    public int ReadOnlyNodes { get; init; }

    public static ClusterShape Default { get; } = new(3, 64, "auto");

    public string Write() => new StringBuilder()
        .AppendLine("# Written by skv up when it made this cluster; read at later starts.")
        .AppendLine(CultureInfo.InvariantCulture, $"nodes = {Nodes}")
        .AppendLine(CultureInfo.InvariantCulture, $"shards = {Shards}")
        .AppendLine(CultureInfo.InvariantCulture, $"groups = {Groups}")
        .Append(IsSecure ? $"secure = true{Environment.NewLine}" : "")
        .Append(ReadOnlyNodes > 0 ? $"read-only-nodes = {ReadOnlyNodes}{Environment.NewLine}" : "")
        .ToString();

    /// <exception cref="FormatException">The text is not what <see cref="Write"/> writes.</exception>
    public static ClusterShape Read(string text)
    {
        try
        {
            var root = HoconParser.Parse(text);
            return new ClusterShape(
                root.GetInt("nodes"),
                root.GetInt("shards"),
                root.GetString("groups"),
                root.HasPath("secure") && root.GetBoolean("secure"))
            {
                ReadOnlyNodes = root.HasPath("read-only-nodes") ? root.GetInt("read-only-nodes") : 0,
            };
        }
        catch (Exception failure) when (failure is HoconException or HoconParserException)
        {
            throw new FormatException(failure.Message, failure);
        }
    }
}
