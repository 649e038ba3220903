using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace ShardedKv.Smoke.Tests;

/// <summary>A persistent actor that adds each product once, and replies with all of its products.</summary>
internal sealed class Cart : ReceivePersistentActor
{
    public const string Tag = "carts";

    private readonly List<string> _products = [];

    public Cart(string id)
    {
        PersistenceId = id;
        Recover<string>(_products.Add);
        Command<string>(product => !_products.Contains(product), product => Persist(new Tagged(product, [Tag]), _ =>
        {
            _products.Add(product);
            Reply();
        }));
        Command<string>(_ => Reply());
    }

    public override string PersistenceId { get; }

    public static Props PropsOf(string id) => Props.Create(() => new Cart(id));

    private void Reply() => Sender.Tell(string.Join(", ", _products));
}
