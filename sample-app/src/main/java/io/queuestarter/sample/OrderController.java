package io.queuestarter.sample;

import org.springframework.dao.DuplicateKeyException;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Places, shows and cancels orders. Each answer is the order's status. */
@RestController
class OrderController {

	private final Orders orders;

	OrderController(Orders orders) {
		this.orders = orders;
	}

	@PostMapping("/orders")
	ResponseEntity<Order.Status> place(@RequestBody Order order) {
		this.orders.place(order);
		return status(order.id());
	}

	@GetMapping("/orders/{id}")
	ResponseEntity<Order.Status> status(@PathVariable String id) {
		return ResponseEntity.of(this.orders.statusOf(id));
	}

	@DeleteMapping("/orders/{id}")
	ResponseEntity<Order.Status> cancel(@PathVariable String id) {
		this.orders.cancel(id);
		return status(id);
	}

	@ExceptionHandler(DuplicateKeyException.class)
	ProblemDetail exists() {
		return ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, "An order with this id exists; use another id");
	}

}
