package simulate

import "context"

// Run prepares and runs a simulation, then waits until the nodes' databases
// agree. The end of ctx stops the writes, but the databases are still compared.
func Run(ctx context.Context, o Options) (Report, error) {
	s, err := New(ctx, o)
	if err != nil {
		return Report{}, err
	}
	defer s.Close()
	if err := s.Prepare(ctx); err != nil {
		return s.Report(), err
	}
	if err := s.Run(ctx); err != nil {
		return s.Report(), err
	}
	if err := s.Settle(context.WithoutCancel(ctx)); err != nil {
		return s.Report(), err
	}
	return s.Report(), nil
}
