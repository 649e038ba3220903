using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Certificates;

/// <summary><c>skv cert</c>: creates and renews a certificate authority and its certificates.</summary>
internal static class CertVerb
{
    private const int DaysMax = 36_500;

    public static Command Create() =>
        new("cert", "Create and renew TLS certificates for nodes and clients. No cluster is contacted.")
        {
            Authority(),
            Node(),
            Client(),
        };

    private static Command Authority() => WithAction(
        new Command("authority", "Create the certificate authority: authority.pem and authority.key."),
        CertificateDirectory.AuthorityDaysDefault,
        (_, order) => order.Renews
            ? order.Directory.RenewAuthority(order.Days)
            : order.Directory.CreateAuthority(order.Days));

    private static Command Node()
    {
        var name = new Argument<string>("name") { Description = "The node's name." };
        var host = new Option<string[]>("--host")
        {
            Description = "A host name or IP address by which the node is reached. Repeat the option or use commas "
                + "for several. A renewal without this option keeps the hosts.",
            HelpName = "host",
        };
        const string description = "Create a node's certificate for HTTPS and for the connections between nodes: "
            + "node-NAME.pem and node-NAME.key.";
        var command = new Command("node", description) { name, host };
        return WithAction(command, CertificateDirectory.DaysDefault, (arguments, order) =>
        {
            string[] hosts =
                [.. arguments.GetValue(host)!.SelectMany(list => list.Split(',', StringSplitOptions.TrimEntries))];
            if (order.Renews)
            {
                return order.Directory.RenewNode(arguments.GetValue(name)!, hosts, order.Days);
            }

            return hosts.Length > 0
                ? order.Directory.CreateNode(arguments.GetValue(name)!, hosts, order.Days)
                : throw new UsageException("Name at least one --host, because clients check it against the address.");
        });
    }

    private static Command Client()
    {
        var user = new Argument<string>("user") { Description = "The user that the certificate identifies." };
        const string description = "Create a user's client certificate: client-USER.pem and client-USER.key. "
            + "It cannot be used as a node's certificate.";
        return WithAction(
            new Command("client", description) { user },
            CertificateDirectory.DaysDefault,
            (arguments, order) => order.Renews
                ? order.Directory.RenewClient(arguments.GetValue(user)!, order.Days)
                : order.Directory.CreateClient(arguments.GetValue(user)!, order.Days));
    }

    private static Command WithAction(Command command, int daysDefault, Func<ParseResult, Order, CertificatePaths> run)
    {
        var directory = new Option<string>("--directory")
        {
            Description = "The directory that holds the authority and receives the new files.",
            HelpName = "path",
            DefaultValueFactory = _ => "certificates",
        };
        var days = WholeNumber.Option<int>("--days", "How long the certificate is valid.", 1, DaysMax, daysDefault);
        var renew = new Option<bool>("--renew") { Description = "Replace the existing certificate and keep its key." };
        command.Options.Add(directory);
        command.Options.Add(days);
        command.Options.Add(renew);
        command.SetAction(async (arguments, _) =>
        {
            var path = arguments.GetValue(directory) is { Length: > 0 } given
                ? given
                : throw new UsageException("--directory must not be empty.");
            var order = new Order(new(path), arguments.GetValue(days) ?? daysDefault, arguments.GetValue(renew));
            var files = run(arguments, order);
            await Output.LineAsync(
                $"{(order.Renews ? "Renewed" : "Created")} {files.Certificate}, valid until "
                + $"{CertificateDirectory.ExpiryOf(files):u}. Keep its key {files.Key} secret.").ConfigureAwait(false);
            return (int)ExitCode.Ok;
        });
        return command;
    }

    private sealed record Order(CertificateDirectory Directory, int Days, bool Renews);
}
