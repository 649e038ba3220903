namespace ShardedKv.Actors.Settings;

/// <summary>Names a new node whose settings give it no name.</summary>
internal static class DefaultNodeName
{
    private const int LengthMax = 64;

    /// <param name="port">The port of the node's actor system, which tells the nodes of one machine apart.</param>
    public static string Of(string machine, string port)
    {
        var name = string.Concat(machine.Select(character => char.IsAsciiLetterOrDigit(character) ? character : '-'));
        return $"{name[..Math.Min(name.Length, LengthMax - port.Length - 1)]}-{port}";
    }
}
