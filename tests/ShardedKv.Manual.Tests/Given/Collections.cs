using Akka.Hosting;
using ShardedKv.Core.Requests;

namespace ShardedKv.Manual.Tests.Given;

public static class Collections
{
    public static AkkaConfigurationBuilder akka => null!;

    public static IKvStore store => null!;

    public static KvIndex<Invoice, string> byCustomer => null!;

    public static KvIndex<Invoice, int> byNumber => null!;

    public static KvCollection<Invoice> invoices => null!;

    public sealed record Invoice(string Customer, int Number);
}
