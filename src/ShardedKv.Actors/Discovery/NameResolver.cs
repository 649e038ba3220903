using System.Net;
using System.Net.NetworkInformation;
using Akka.Actor.Setup;
using DnsClient;

namespace ShardedKv.Actors.Discovery;

/// <summary>Asks the machine about names and addresses. An actor system's setup can replace the answers.</summary>
internal sealed class NameResolver : Setup
{
    private static readonly TimeSpan QueryTimeMax = TimeSpan.FromSeconds(2);

    public static NameResolver Machine { get; } = new();

    /// <summary>Looks up a name as every program does, with the hosts file and the search domains.</summary>
    public Func<string, CancellationToken, Task<IPAddress[]>> AddressesAsync { get; init; } = Dns.GetHostAddressesAsync;

    /// <summary>The addresses of the network interfaces that are not down.</summary>
    public Func<IPAddress[]> OwnAddresses { get; init; } = () =>
    [
        .. NetworkInterface.GetAllNetworkInterfaces()
            .Where(adapter => adapter.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown)
            .SelectMany(adapter => adapter.GetIPProperties().UnicastAddresses)
            .Select(unicast => unicast.Address),
    ];

    /// <summary>The server to ask for SRV records. Null uses the machine's name servers.</summary>
    public IPEndPoint? NameServer { get; init; }

    /// <summary>Looks up SRV records, which .NET cannot do by itself. The name must be complete.</summary>
    /// <exception cref="DnsResponseException">The name does not exist, or no server has answered.</exception>
    public async Task<DnsEndPoint[]> ServicesAsync(string name, CancellationToken cancellation)
    {
        var options = NameServer is null ? new LookupClientOptions() : new LookupClientOptions(NameServer);
        (options.UseCache, options.ThrowDnsErrors, options.Retries, options.Timeout) = (false, true, 0, QueryTimeMax);
        var response = await new LookupClient(options)
            .QueryAsync(name, QueryType.SRV, QueryClass.IN, cancellation).ConfigureAwait(false);

        // The target "." says that there is no such service. A hosts file has names without the final dot.
        return
        [
            .. response.Answers.SrvRecords()
                .Where(record => record.Target.Value != ".")
                .Select(record => new DnsEndPoint(record.Target.Value.TrimEnd('.'), record.Port)),
        ];
    }
}
