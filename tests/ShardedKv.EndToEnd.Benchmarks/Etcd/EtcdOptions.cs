using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <param name="Ours">Nodes' HTTP addresses.</param>
/// <param name="Etcd">Members' client addresses, or another listener's (<see cref="DoorsMeasurement"/>).</param>
/// <param name="WarmupMax">For each store, and for puts and gets each.</param>
internal sealed record EtcdOptions(
    IReadOnlyList<Uri> Ours, IReadOnlyList<Uri> Etcd, IReadOnlyList<int> Clients, int Rounds, TimeSpan Time, TimeSpan WarmupMax)
{
    /// <param name="clients">Unless the arguments say otherwise.</param>
    /// <returns>Null: the arguments are none of these.</returns>
    public static EtcdOptions? Read(string[] arguments, params int[] clients)
    {
        var options = new EtcdOptions([], [], clients, 3, TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(90));
        foreach (var pair in arguments.Chunk(2))
        {
            var read = pair switch
            {
                ["--ours", var list] when Addresses(list) is { } ours => options with { Ours = ours },
                ["--etcd", var list] when Addresses(list) is { } etcd => options with { Etcd = etcd },
                ["--clients", var list] when list.Split(',').Select(Number).ToArray() is var counts && counts.All(count => count > 0) => options with { Clients = counts },
                ["--rounds", var text] when Number(text) is > 0 and var rounds => options with { Rounds = rounds },
                ["--seconds", var text] when Number(text) is > 0 and var seconds => options with { Time = TimeSpan.FromSeconds(seconds) },
                ["--warm-up-max", var text] when Number(text) is > 0 and var seconds => options with { WarmupMax = TimeSpan.FromSeconds(seconds) },
                _ => null,
            };
            if (read is null)
            {
                return null;
            }

            options = read;
        }

        return options.Ours.Count > 0 && options.Etcd.Count > 0 ? options : null;
    }

    /// <returns>0: it is none from 1 to 10,000.</returns>
    private static int Number(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= 10_000 ? number : 0;

    private static List<Uri>? Addresses(string list)
    {
        var addresses = new List<Uri>();
        foreach (var text in list.Split(','))
        {
            if (!Uri.TryCreate(text, UriKind.Absolute, out var address) || address.Scheme != Uri.UriSchemeHttp)
            {
                return null;
            }

            addresses.Add(address);
        }

        return addresses;
    }
}
